/** Debian's proxy packages, for tests. */
import { Unpacked } from "../debian";

export const HAPROXY = new Unpacked("haproxy", ["haproxy"]);

export const ROUTER = new Unpacked(
  "mysql-router",
  ["mysql-router", "busybox-static"],
  ["usr/lib/mysql-router"],
);
