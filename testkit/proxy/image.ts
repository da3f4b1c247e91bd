/** Loads stand-ins for the proxy images into the sandbox. */
import { readImages } from "../../api/mysql/images";
import { loadStandIn } from "../standIn";
import { HAPROXY, ROUTER } from "./packages";

export const loadHaproxy = (): Promise<void> =>
  loadStandIn({
    name: readImages({}).haproxy,
    packages: HAPROXY,
    user: { name: "haproxy", id: 99 },
    programs: [["usr/sbin/haproxy", "usr/local/sbin/haproxy"]],
  });

export const loadRouter = (): Promise<void> =>
  loadStandIn({
    name: readImages({}).router,
    packages: ROUTER,
    user: { name: "mysqlrouter", id: 999 },
    programs: "everything",
  });

/** Adds the ProxySQL binary at `path` to the contents of the MySQL Router image. */
export const loadProxysql = (path: string): Promise<void> =>
  loadStandIn({
    name: readImages({}).proxysql,
    packages: ROUTER,
    user: { name: "proxysql", id: 999 },
    programs: "everything",
    own: { name: "proxysql", path },
  });
