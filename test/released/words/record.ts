/** `node --import tsx test/released/words/record.ts 23bafbb`: notes what that released commit promised. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { checkout } from "../checkout";
import { wordsOf } from "./words";

const [, , commit = ""] = process.argv;
const paths = execFileSync("git", ["ls-tree", "-r", "--name-only", commit], { encoding: "utf8" }).split("\n");

void wordsOf(checkout(commit), paths).then((words) =>
  writeFileSync(join(__dirname, `${commit}.json`), `${JSON.stringify(words, null, 2)}\n`),
);
