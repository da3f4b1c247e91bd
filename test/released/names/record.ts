/**
 * `node --import tsx test/released/names/record.ts COMMIT` records the public names of a release. Run it with
 * that release's version of this script if the layout has changed since.
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { extractRelease } from "../../kit/extractRelease";
import { listPublicNames } from "./publicNames";

const [, , commit = ""] = process.argv;
const paths = execFileSync("git", ["ls-tree", "-r", "--name-only", commit], { encoding: "utf8" }).split("\n");

void listPublicNames(extractRelease(commit), paths).then((words) =>
  writeFileSync(join(__dirname, `${commit}.json`), `${JSON.stringify(words, null, 2)}\n`),
);
