import { WATCHER, type InstallOptions, type Manifest } from "../../../scripts/install/manifest";
import { EXIT, Failure } from "../../plugin/frame/failure";
import { yamlOf } from "../../plugin/frame/output";
import type { Switches } from "../../plugin/frame/switches";
import { verb, type Call, type Verb } from "../../plugin/frame/verb";
import { withApiPorts } from "../installation/apiPorts";
import { deploy, keepInstalled, requireNamespaces } from "../installation/deploy";
import { changeText, installedRelease, releaseOf } from "../installation/release";
import { requireRights } from "../installation/rights";
import type { Product } from "../product";
import { SETTINGS, environmentOf, optionsOf, type Settings } from "../settings";

const SWITCHES = {
  "dry-run": { type: "boolean", help: "Print the manifests instead of applying them." },
  ...SETTINGS,
} as const satisfies Switches;

/** `install` and `upgrade` do the same, except that `upgrade` fails if Porpoise is not installed. */
export const install = (product: Product): Verb =>
  verb({
    name: "install",
    help: "Install or upgrade the operator",
    switches: SWITCHES,
    description: [
      "Each setting can also be given as an environment variable, for example PORPOISE_MYSQL_IMAGE for --mysql-image.",
    ],
    examples: `
# Install Porpoise in the current context
porpoise install
# Write the manifests for GitOps or kubectl apply --server-side, without contacting a cluster
porpoise install --dry-run > porpoise.yaml
# Watch only two namespaces
porpoise install --namespaces=retail,shop`,
    run: (call) => run(call, product),
  }) as Verb;

export const upgrade = (product: Product): Verb =>
  verb({
    name: "upgrade",
    help: "Upgrade the installed operator to this release",
    switches: SWITCHES,
    description: [
      "The upgrade does not restart MySQL. Only the webhook port and the image that runs Porpoise are carried over, so repeat any other settings that you installed with.",
    ],
    examples: `
# Upgrade Porpoise in the current context
porpoise upgrade
# Upgrade an installation that watches two namespaces
porpoise upgrade --namespaces=retail,shop`,
    run: async (call) => {
      const { api } = await call.connect();
      if (!(await installedRelease(api)))
        throw new Failure(
          'Porpoise is not installed in this Kubernetes cluster; run "porpoise install"',
          EXIT.absent,
        );
      return run(call, product);
    },
  }) as Verb;

async function run(call: Call<typeof SWITCHES>, product: Product): Promise<void> {
  const { "dry-run": isTrial, ...settings } = call.switches;
  if (!isTrial) return installHere(call, settings, product);
  const options = optionsOf(environmentOf(settings, call.world.environment));
  const manifests = [...product.manifestsFor(options)];
  return call.output.show(manifests, () => yamlOf(manifests).trimEnd().split("\n"));
}

export async function installHere(
  { connect, output, world }: Pick<Call, "connect" | "output" | "world">,
  settings: Settings,
  { manifestsFor }: Product,
): Promise<void> {
  const environment = environmentOf(settings, world.environment);
  const options = optionsOf(environment);
  const { api, context } = await connect();
  const say = (line: string): void => output.lines([line]);
  await requireRights(api, context);
  const kept = await keepInstalled(api, options, environment);
  const wanted = await withApiPorts(api, kept, environment["PORPOISE_API_SERVER_PORTS"]);
  await requireNamespaces(api, wanted.namespaces);
  const manifests = manifestsFor(wanted);
  say(`context ${context}: ${changeText(await installedRelease(api), releaseOf(controllerOf(manifests)))}`);
  await deploy(api, manifests, say);
  say(
    `Porpoise is installed${placesOf(wanted)}. Next, apply a MySQLCluster, for example examples/cluster.yaml`,
  );
}

const placesOf = ({ namespaces }: InstallOptions): string =>
  namespaces.length > 0 ? ` and watches ${namespaces.join(", ")}` : "";

function controllerOf(manifests: readonly Manifest[]): Manifest {
  const found = manifests.find(({ kind, metadata }) => kind === "Deployment" && metadata.name === WATCHER);
  if (!found) throw new Error(`the manifest has no Deployment ${WATCHER}`);
  return found;
}
