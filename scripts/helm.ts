/** Builds Helm from its Go module unless it is cached, and prints the path of the binary. */
import { buildGoTestTool } from "../sandbox/binaries";
import { reportScriptFailure } from "./lib/fail";

buildGoTestTool("helm").then((path) => console.log(path), reportScriptFailure);
