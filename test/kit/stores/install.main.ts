/** Builds fake-gcs-server and installs Azurite unless they are cached, and prints their paths. */
import { buildGoTestTool } from "../../../sandbox/binaries";
import { reportScriptFailure } from "../../../scripts/lib/fail";
import { installAzurite } from "./servers";

Promise.all([buildGoTestTool("fake-gcs-server"), installAzurite()]).then(
  (paths) => console.log(paths.join("\n")),
  reportScriptFailure,
);
