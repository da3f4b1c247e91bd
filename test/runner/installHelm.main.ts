/** Downloads or builds Helm 3 unless it is cached, and prints the path of the binary. */
import { installHelm } from "../kit/gitOps/installHelm";
import { reportScriptFailure } from "../../scripts/lib/fail";

installHelm(3).then((path) => console.log(path), reportScriptFailure);
