/** Rejects the names and addresses in a MySQLCluster that can never work. */
import { isIP } from "node:net";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { FieldPath, ValidationProblem } from "../../api/kinds/problem";
import {
  HOST,
  validateName,
  validateNamespaceNames,
  validateStoreNames,
  type NameFormat,
} from "../common/names";
import { listConfiguredServices } from "./services";

/** Kubernetes ignores spaces around a source range, and older versions accept leading zeros. */
const CIDR: NameFormat = {
  isValid: (range) => {
    const [, address = "", bits] = /^\s*(.+)\/(\d+)\s*$/.exec(range) ?? [];
    const version = isIP(address.replace(/\b0+(?=\d)/g, ""));
    return version !== 0 && Number(bits) <= (version === 4 ? 32 : 128);
  },
  problem: "is not a network in CIDR notation",
  remedy: "Use a value such as 10.0.0.0/8, or 10.1.2.3/32 for one address.",
};

const validateEach = (
  at: FieldPath,
  names: readonly string[] = [],
  format: NameFormat,
): ValidationProblem[] => names.flatMap((name, i) => validateName([...at, i], name, format));

export function validateAddresses({ spec }: MySQLCluster): ValidationProblem[] {
  const sources = [
    { at: ["spec", "replicaOf"], endpoints: spec.replicaOf?.endpoints },
    { at: ["spec", "bootstrap", "clone"], endpoints: spec.bootstrap?.clone?.endpoints },
  ];
  return [
    ...(spec.backup?.stores ?? []).flatMap((store, i) =>
      validateStoreNames(["spec", "backup", "stores", i], store),
    ),
    ...(["allowedNamespaces", "trustedNamespaces"] as const).flatMap((list) =>
      validateNamespaceNames(["spec", list], spec[list]),
    ),
    ...validateEach(["spec", "tls", "sans"], spec.tls?.sans, HOST),
    ...sources.flatMap(({ at, endpoints = [] }) =>
      endpoints.flatMap(({ host }, i) => validateName([...at, "endpoints", i, "host"], host, HOST)),
    ),
    ...listConfiguredServices(spec).flatMap(({ path, sourceRanges }) =>
      validateEach([...path, "sourceRanges"], sourceRanges, CIDR),
    ),
    ...(["clients", "monitoring"] as const).flatMap((list) =>
      (spec.networkPolicy?.[list] ?? []).flatMap(({ ipBlock }, i) => {
        const { cidr } = (ipBlock ?? {}) as { readonly cidr?: unknown };
        const path = ["spec", "networkPolicy", list, i, "ipBlock", "cidr"];
        return typeof cidr === "string" ? validateName(path, cidr, CIDR) : [];
      }),
    ),
  ];
}
