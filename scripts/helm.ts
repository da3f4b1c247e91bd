/** Builds Helm from its Go module unless it is cached, and prints the path of the binary. */
import { buildTool } from "../sandbox/build";
import { fail } from "./fail";

buildTool("helm").then((path) => console.log(path), fail);
