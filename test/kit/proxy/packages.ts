/** Debian's proxy packages, for tests. */
import { DebianPackageSet } from "../debian";

export const HAPROXY_PACKAGES = new DebianPackageSet("haproxy", ["haproxy"]);

export const MYSQL_ROUTER_PACKAGES = new DebianPackageSet(
  "mysql-router",
  ["mysql-router", "busybox-static"],
  ["usr/lib/mysql-router"],
);
