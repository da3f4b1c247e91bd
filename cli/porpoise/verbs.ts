/** The commands of `porpoise`, in the order in which the help lists them. */
import { misused } from "../plugin/frame/failure";
import type { Program } from "../plugin/frame/program";
import { COMMON } from "../plugin/frame/switches";
import type { Verb } from "../plugin/frame/verb";
import { help } from "../plugin/verbs/help";
import type { Product } from "./product";
import { doctor } from "./verbs/doctor";
import { install, upgrade } from "./verbs/install";
import { quickstart } from "./verbs/quickstart";
import { uninstall } from "./verbs/uninstall";
import { version } from "./verbs/version";

/** These flags do not apply, because a Kubernetes cluster has only one installation. */
const NAMESPACES: readonly string[] = ["namespace", "all-namespaces"];

export const PORPOISE: Program = {
  name: "porpoise",
  about: "Install and maintain Porpoise, a Kubernetes operator for highly available MySQL.",
  // This must match earlier releases, because server-side apply tracks field ownership by this name.
  fieldManager: "porpoise-deploy",
  common: Object.fromEntries(Object.entries(COMMON).filter(([name]) => !NAMESPACES.includes(name))),
};

export const verbsOf = (product: Product): readonly Verb[] =>
  [
    quickstart(product),
    install(product),
    upgrade(product),
    uninstall,
    doctor,
    version(product),
    { ...help, examples: help.examples?.replace("kubectl ", "") },
  ].map(withoutNamespace);

const withoutNamespace = (verb: Verb): Verb => ({
  ...verb,
  run: (call) => {
    if (call.common.namespace !== undefined || call.common["all-namespaces"])
      throw misused(
        `${verb.name} does not accept -n or -A, because Porpoise runs in its own namespace. To limit the namespaces that it watches, install it with --namespaces`,
      );
    return verb.run(call);
  },
});
