/**
 * Downloads or builds the programs that the process and fault tests of `make test` need, unless they are
 * cached. The tests would do so themselves, but two of them must not do it concurrently.
 */
import { reportScriptFailure } from "../../scripts/lib/fail";
import { resolveMysqlClientCommands } from "../kit/dumps/clients";
import { buildLinearizabilityChecker } from "../faults/members/history";
import { installMysqlPackage } from "../kit/process/mysqlPackage";
import { HAPROXY_PACKAGES } from "../kit/proxy/packages";

async function main(): Promise<void> {
  await installMysqlPackage();
  await Promise.all([
    resolveMysqlClientCommands(),
    HAPROXY_PACKAGES.install(),
    buildLinearizabilityChecker(),
  ]);
}

main().catch(reportScriptFailure);
