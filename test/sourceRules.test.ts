/**
 * Style as a test: who may import whom (CONTRIBUTING.md, Repository layout), and what pure code may not touch.
 * A rule that fails names the file and the line.
 */
import { readFileSync, readdirSync } from "node:fs";
import { builtinModules } from "node:module";
import { dirname, join, normalize, relative } from "node:path";
import { describe, expect, test } from "vitest";

const ROOT = join(__dirname, "..");
const SKIPPED = new Set(["node_modules", "dist", "out", ".git", ".sandbox", ".library"]);

function files(folder: string, ending = ".ts"): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return SKIPPED.has(entry.name) ? [] : files(path, ending);
    return entry.name.endsWith(ending) && !entry.name.endsWith(".d.ts") ? [path] : [];
  });
}

const sources = files(".").filter((path) => !path.includes("/generated/"));
const shipped = sources.filter((path) => !path.endsWith(".test.ts") && !/^(test|testkit|bench)\//.test(path));
const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");
const IMPORT =
  /(?:^|\n)\s*(?:import|export)\b[^"'`;=]*?\bfrom\s*["']([^"']+)["']|(?:^|\n)\s*import\s*["']([^"']+)["']|\b(?:import|require)\(["']([^"']+)["']\)/g;
const importsOf = (path: string): string[] =>
  [...read(path).matchAll(IMPORT)].map((match) => match[1] ?? match[2] ?? match[3] ?? "");
/** The repository's path of an import; undefined for a package. */
const inRepo = (path: string, target: string): string | undefined =>
  target.startsWith(".") ? relative(ROOT, normalize(join(ROOT, dirname(path), target))) : undefined;

const TOOLS = [
  "sandbox/",
  "images/",
  "scripts/",
  "agent/",
  "agentClient/",
  "kube/",
  "backup/",
  "keyring/",
  "metrics/",
  "proxy/",
  "capabilities/",
  "api/",
  "package.json",
];
/** Folder → the folders of ours it may import. The first that matches the file holds. */
const ALLOWED: readonly (readonly [folder: string, allowed: readonly string[]])[] = [
  ["agent/supervisor/", ["agent/supervisor/"]],
  ["agent/raft/", ["agent/raft/", "api/"]],
  ["agent/group/", ["agent/group/", "api/"]],
  ["agent/", ["agent/", "keyring/", "api/"]],
  ["keyring/", ["keyring/", "api/"]],
  ["api/", ["api/"]],
  ["workloads/backup/store/", ["workloads/backup/store/", "api/"]],
  ["workloads/backup/catalog/", ["workloads/backup/catalog/", "api/"]],
  ["backup/", ["backup/", "keyring/", "api/"]],
  ["metrics/", ["metrics/", "api/"]],
  ["proxy/", ["proxy/", "api/"]],
  ["webhooks/", ["webhooks/", "api/", "kinds"]],
  ["kube/", ["kube/", "api/"]],
  ["agentClient/", ["agentClient/", "api/"]],
  ["capabilities/", ["capabilities/", "kube/", "agentClient/", "api/", "kinds", "package.json"]],
  [
    "cli/porpoise/",
    ["cli/", "kube/", "api/", "scripts/install/", "cli/install/buildManifests", "package.json"],
  ],
  ["cli/", ["cli/", "kube/", "agentClient/", "api/", "package.json"]],
  ["test/kit/plugin/", ["testkit/", "cli/", ...TOOLS]],
  ["testkit/", ["testkit/", ...TOOLS]],
  ["test/", ["test/", "testkit/", "cli/", "webhooks/", "docs/", ...TOOLS]],
];

/** The files that assemble the module. They may import every layer of capabilities/, and the webhooks. */
const ASSEMBLY =
  /^capabilities\/(\w+|\w+\/index|(core\/)?installation\/(startModule|startController|peprCapability|backgroundTasks))(\.ts)?$/;

describe("dependencies point one way", () => {
  const ruled = sources.filter((path) => shipped.includes(path) || /^(test|testkit)\//.test(path));
  test.each(ruled.filter((path) => ALLOWED.some(([folder]) => path.startsWith(folder))))("%s", (path) => {
    const [, folders] = ALLOWED.find(([folder]) => path.startsWith(folder)) ?? ["", []];
    const allowed = ASSEMBLY.test(path) ? [...folders, "webhooks", "runtime-patches"] : folders;
    const ours = importsOf(path).flatMap((target) => inRepo(path, target) ?? []);
    expect(ours.filter((target) => !allowed.some((folder) => target.startsWith(folder)))).toEqual([]);
  });
});

/** Folders in their order: each imports itself and those before it. Files beside them are free. */
const ORDERS: Readonly<Record<string, readonly string[]>> = {
  "api/": ["generated", "kinds", "mysql", "wire", "plan"],
  "agent/": [
    ...[
      "supervisor",
      "topology",
      "raft",
      "group",
      "store",
      "binlog",
      "peers",
      "mysqld",
      "systemAccounts",
      "site",
      "users",
    ],
    ...[
      "replication",
      "groupReplication",
      "logs",
      "statements",
      "verify",
      "dataSwap",
      "forward",
      "publish",
      "http",
      "fence",
      "raftTopology",
      "groupTopology",
    ],
  ],
};

describe.each(Object.entries(ORDERS))("the folders of %s have an order", (root, order) => {
  const folderOf = (path: string): string => path.slice(root.length).split("/")[0] ?? "";
  const ruled = shipped.filter((path) => path.startsWith(root) && path.slice(root.length).includes("/"));

  test("which names all of them", () =>
    expect([...new Set(ruled.map(folderOf))].sort()).toEqual(
      order.filter((folder) => folder !== "generated").sort(),
    ));

  test.each(ruled)("%s", (path) => {
    const later = order.slice(order.indexOf(folderOf(path)) + 1);
    const ours = importsOf(path).flatMap((target) => inRepo(path, target) ?? []);
    const wrong = ours.filter((target) => target.startsWith(root) && later.includes(folderOf(target)));
    expect(wrong).toEqual([]);
  });
});

/**
 * Who may know Raft: the core, the topology that answers for it, and those who carry out what it decides. All
 * others ask `Topology`.
 */
const KNOW_RAFT = /^agent\/(raft|raftTopology|store|replication)\/|^agent\/(runner|ports)\.ts$/;

test("nobody else in the agent reads Raft's state", () => {
  const others = shipped.filter((path) => path.startsWith("agent/") && !KNOW_RAFT.test(path));
  const readers = others.filter((path) =>
    importsOf(path).some((target) => /^agent\/raft(\/|$)/.test(inRepo(path, target) ?? "")),
  );
  expect(readers).toEqual([]);
});

/** Lowest first; every other folder is a feature, and a file in the root may import all. */
const LAYERS = ["cluster", "run", "records", "backup/jobs"];
/** Its folders are features of their own. */
const FAMILY = "backup";

describe("the controller's layers import downwards, and no feature knows another", () => {
  const FEATURE = LAYERS.length;
  const placeOf = (path: string): { readonly folder: string; readonly layer: number } => {
    const [, first = "", second = "", ...more] = path.split("/");
    if (ASSEMBLY.test(path)) return { folder: "", layer: FEATURE + 1 };
    const folder = first === FAMILY && more.length > 0 ? `${first}/${second}` : first;
    const layer = LAYERS.indexOf(folder);
    return { folder, layer: layer < 0 ? FEATURE : layer };
  };
  test.each(shipped.filter((path) => path.startsWith("capabilities/")))("%s", (path) => {
    const own = placeOf(path);
    const wrong = importsOf(path)
      .flatMap((target) => inRepo(path, target) ?? [])
      .filter((target) => target.startsWith("capabilities/"))
      .filter((target) => {
        const { folder, layer } = placeOf(target);
        return layer > own.layer || (layer === FEATURE && own.layer === FEATURE && folder !== own.folder);
      });
    expect(wrong).toEqual([]);
  });
});

describe("the controller asks Members who leads, and compares no terms itself", () => {
  const HOME = "capabilities/core/cluster/members/";
  const isShown = "status|previous|after|ANNOTATION"; // What people read of it, and the label of a slice.
  const READS = [
    /\brole\s*[!=]==\s*"primary"|"primary"\s*[!=]==\s*[\w.?]*\brole\b/g,
    new RegExp(`(?<!\\.|\\b(?:${isShown})\\??)\\.term\\b`, "g"),
    // { name, term }: MemberStatus, ({ term }) => …, const { term } = member
    /\{(?:[^{}]*,)?\s*term\s*(?:[,=][^{}]*)?\}\s*(?:[:)]|=(?!\s*cluster\.status\b))/g,
  ];
  const ruled = shipped.filter((path) => path.startsWith("capabilities/") && !path.startsWith(HOME));
  test.each(ruled)("%s", (path) => {
    const code = read(path).replace(/\/\*[\s\S]*?\*\/|\/\/.*$/gm, "");
    expect(READS.flatMap((reads) => code.match(reads) ?? [])).toEqual([]);
  });
});

test("no files import each other in a circle, types counted", () => {
  const known = new Set(sources);
  const fileOf = (target: string): string | undefined =>
    [`${target}.ts`, `${target}/index.ts`, target].find((path) => known.has(path));
  const next = new Map(
    sources.map((path) => [
      path,
      importsOf(path).flatMap((target) => fileOf(inRepo(path, target) ?? "") ?? []),
    ]),
  );
  const done = new Set<string>();
  const circleFrom = (path: string, way: readonly string[]): readonly string[] | undefined => {
    if (way.includes(path)) return [...way.slice(way.indexOf(path)), path];
    if (done.has(path)) return undefined;
    for (const one of next.get(path) ?? []) {
      const circle = circleFrom(one, [...way, path]);
      if (circle) return circle;
    }
    done.add(path);
    return undefined;
  };
  expect(sources.flatMap((path) => circleFrom(path, []) ?? [])).toEqual([]);
});

describe("the core is pure", () => {
  const IMPURE =
    /\bawait\b|\basync\b|\bDate\b|Math\.random|\bsetTimeout\b|\bsetInterval\b|\bprocess\.|\bperformance\b/;
  test.each(shipped.filter((path) => /^agent\/(raft|group)\//.test(path)))("%s", (path) => {
    const code = read(path).replace(/\/\*[\s\S]*?\*\/|\/\/.*$/gm, "");
    expect(code.split("\n").filter((line) => IMPURE.test(line))).toEqual([]);
    expect(
      importsOf(path).filter((target) => target.startsWith("node:") || builtinModules.includes(target)),
    ).toEqual([]);
  });
});

describe("only the rim knows its library", () => {
  const HOME: readonly (readonly [library: RegExp, homes: RegExp])[] = [
    [
      /^pepr$|^kubernetes-fluent-client/,
      /^(pepr|kinds|runtime-patches)\.ts$|^webhooks\/index(\.test)?\.ts$|^(capabilities\/(core\/)?installation\/(startModule|peprCapability)|kube\/client)\.ts$/,
    ],
    [
      /^mysql2/,
      /^(agent\/(mysqld|site|systemAccounts|users|(groupR|r)eplication|verify)|backup\/(binlogs|copy|databases|dump|link|outside)|metrics|proxy|bench|test|testkit|quickstart|sandbox)\//,
    ],
    [/^valibot$/, /^api\/wire\//],
    [/^express$/, /^agent\/http\/|^test\//],
    [/^(@(aws-sdk|smithy|google-cloud|azure)\/|google-auth-library)/, /^(backup|testkit\/stores)\//],
  ];
  test.each(sources)("%s", (path) => {
    for (const [library, homes] of HOME) {
      if (!homes.test(path)) expect(importsOf(path).filter((target) => library.test(target))).toEqual([]);
    }
  });
});

test("an error's name is that of its class", () => {
  const wrong = shipped.flatMap((path) =>
    [...read(path).matchAll(/class (\w+) extends \w*Error\b[^}]*?this\.name = "(\w+)"/g)]
      .filter(([, className, name]) => className !== name)
      .map(([, className, name]) => `${path}: ${className} says ${name}`),
  );
  expect(wrong).toEqual([]);
});

test("nothing is left unfinished or silenced", () => {
  const words =
    /\b(TODO|FIXME|XXX|HACK)\b|@ts-(ignore|expect-error|nocheck)|\b(describe|test|it)\.(only|skip|todo)\b/;
  const self = relative(ROOT, __filename);
  const found = sources
    .filter((path) => path !== self)
    .flatMap((path) =>
      read(path)
        .split("\n")
        .flatMap((line, index) => (words.test(line) ? [`${path}:${index + 1} ${line.trim()}`] : [])),
    );
  expect(found).toEqual([]);
});

test("our kinds can be read strictly: a key that is merged and said again counts as twice there", () => {
  const folder = join(ROOT, "crds");
  const merging = readdirSync(folder).filter((name) => /<<:/.test(readFileSync(join(folder, name), "utf8")));
  expect(merging).toEqual([]);
});
