/** Defines the ProxySQL container of a proxy pod. */
import { ANNOTATION } from "../../../api/kinds/labels";
import { names } from "../../../api/kinds/names";
import type { Images } from "../../../api/mysql/images";
import { seriesOf } from "../../../api/mysql/versions";
import { ACCOUNTS, PROXY_PATHS, PROXY_PORTS } from "../../../api/wire/proxy";
import type { ForeignRecipe } from "../../cluster/pods/pod";
import { annotationFile, readOnly, secretVolume, writable } from "../../cluster/pods/volumes";
import { chosen, CONNECTIONS, CONTAINER, GUIDE, portOf, type ProxyInput, type ProxyKind } from "../kind";
import { tlsRulesOf } from "../tlsRules";
import {
  proxysqlConfig,
  PROXYSQL_PATHS,
  proxysqlStart,
  refusalIn,
  unknownIn,
  variablesIn,
  inPod,
} from "./config";

const FILE = "proxysql.cnf";

export const proxysql: ProxyKind = {
  files: ({ cluster, proxy }) => ({
    [ANNOTATION.proxy]: proxysqlConfig(proxy, inPod(proxy, `${seriesOf(cluster.spec.version)}.0`)),
  }),
  guide: ({ cluster, proxy }) => ({
    proxy: "proxysql",
    run: PROXY_PATHS.run,
    accounts: PROXYSQL_PATHS.accounts,
    tls: PROXYSQL_PATHS.tls,
    variables: variablesIn(proxy),
    maxConnections: proxy.maxConnections ?? CONNECTIONS,
    requiresTls: tlsRulesOf(cluster.spec).required,
  }),
  containers: (input, images) => [proxysqlContainer(input, images)],
  forGuide: (["accounts", "tls"] as const).map((name) => ({
    name,
    mountPath: PROXYSQL_PATHS[name],
    readOnly: true,
  })),
  refusal: (said, proxy) => refusalIn(said(CONTAINER), proxy) ?? unknownIn(said(GUIDE), proxy),
};

function proxysqlContainer({ cluster, proxy }: ProxyInput, images: Images): ForeignRecipe {
  const { name: c } = cluster.metadata;
  const { write, read, split, metrics, guide } = PROXY_PORTS;
  const items = [annotationFile(FILE, ANNOTATION.proxy), annotationFile("guide.json", ANNOTATION.job)];
  return {
    name: CONTAINER,
    image: images.proxysql,
    command: [
      "sh",
      "-c",
      proxysqlStart(`${PROXY_PATHS.config}/${FILE}`, PROXYSQL_PATHS, tlsRulesOf(cluster.spec)),
    ],
    ...chosen(proxy),
    ports: [
      portOf("mysql", write),
      portOf("reads", read),
      portOf("split", split),
      portOf("metrics", metrics),
    ],
    // Readiness does not require a primary, because clients queue while there is none.
    probes: { readinessProbe: { tcpSocket: { port: write }, periodSeconds: 2 } },
    ending: {
      lifecycle: { preStop: { httpGet: { path: "/ended", port: guide } } },
      terminationMessagePolicy: "FallbackToLogsOnError",
    },
    volumes: [
      readOnly({ name: "config", downwardAPI: { items } }, PROXY_PATHS.config),
      // The volume is in memory because ProxySQL stores the accounts there.
      writable({ name: "run", emptyDir: { medium: "Memory", sizeLimit: "64Mi" } }, PROXY_PATHS.run),
      readOnly(secretVolume("tls", names.tlsSecret(c), ["tls.crt", "tls.key", "ca.crt"]), PROXYSQL_PATHS.tls),
      // Only the sidecar mounts this volume.
      { volumes: [secretVolume("accounts", names.proxy(c), [ACCOUNTS])], mounts: [] },
    ],
  };
}
