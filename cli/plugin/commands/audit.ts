import { observeAuditSubjects } from "../audit/observe";
import { buildAuditReport, formatAuditReport, listAuditWarnings } from "../audit/report";
import { listClustersInScope, resolveClusterArgument } from "../framework/clusters";
import { defineCommand } from "../framework/command";
import { CLI_EXIT_CODES, createUsageError } from "../framework/errors";

export const auditCommand = defineCommand({
  name: "audit",
  help: "Check clusters against the production policy",
  args: [{ name: "CLUSTER", optional: true }],
  flags: {},
  description: [
    "Applies the rules of admission to the spec, and also checks the backups, restore tests, accounts and spread over zones. Without a name, it checks every cluster in the namespace. The namespace need not be labelled.",
    "The exit code is 1 if a cluster violates a rule that its namespace has not exempted, and 4 if there is no cluster.",
  ],
  examples: `
# Audit the cluster shop
kubectl porpoise audit shop
# Audit all clusters in all namespaces, for example in CI
kubectl porpoise audit -A -o json`,
  async run(call) {
    const { output, host } = call;
    if (output.format === "name") throw createUsageError("audit supports -o json and -o yaml; got name");
    const [name] = call.args;
    const listed = name === undefined ? await listClustersInScope(call) : [];
    // Finding no cluster is an error, so that a mistyped namespace does not pass in CI.
    const clusters = listed.length > 0 ? listed : [await resolveClusterArgument(call, name)];
    const subjects = await observeAuditSubjects((await call.connect()).api, clusters, host.nowMs());
    for (const warning of listAuditWarnings(subjects)) output.printNotice(`warning: ${warning}`);
    const report = buildAuditReport(subjects);
    output.show(report, () => formatAuditReport(report, output.colourise));
    return report.passed ? CLI_EXIT_CODES.done : CLI_EXIT_CODES.failed;
  },
});
