/** Starts the sandbox and installs Porpoise, so that the end-to-end tests find both ready. */
import { reportScriptFailure } from "../../scripts/lib/fail";
import { ensureInstalledInSandbox } from "../kit/cluster/install";
import { runTimedStep } from "../kit/command/terminal";

ensureInstalledInSandbox(runTimedStep).catch(reportScriptFailure);
