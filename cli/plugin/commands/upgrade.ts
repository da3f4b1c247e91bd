import { runOperation, OPERATION_FLAGS } from "../actions/operations";
import { resolveClusterArgument } from "../framework/clusters";
import { defineCommand } from "../framework/command";

export const upgradeMysqlCommand = defineCommand({
  name: "upgrade",
  help: "Upgrade a cluster to another MySQL version",
  args: [{ name: "CLUSTER" }, { name: "VERSION" }],
  flags: {
    check: {
      type: "boolean",
      help: "Only check whether the cluster uses features that the new version has removed.",
    },
    image: {
      type: "string",
      valueName: "IMAGE",
      help: "Image of the new version, for a cluster that uses a custom image.",
    },
    ...OPERATION_FLAGS,
  },
  description: ["If the first instance does not start with the new version, the upgrade is rolled back."],
  examples: `
# Check whether the cluster shop can be upgraded to MySQL 9.7
kubectl porpoise upgrade shop 9.7 --check
# Upgrade it
kubectl porpoise upgrade shop 9.7
# Upgrade with a custom image
kubectl porpoise upgrade shop 9.7.5 --image=registry.example.com/mysql:9.7.5`,
  async run(call) {
    const [name, version = ""] = call.args;
    const { check, image } = call.flags;
    const cluster = await resolveClusterArgument(call, name);
    const options = { version, ...(image !== undefined && { image }), ...(check && { checkOnly: true }) };
    return runOperation(call, cluster, { type: "upgrade", upgrade: options });
  },
});
