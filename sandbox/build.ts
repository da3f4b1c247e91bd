/** Downloads or compiles Kubernetes and the sandbox's other programs, once per machine. */
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { join } from "node:path";
import { unpackPackage, type Package } from "../images/archive";
import { errorText } from "../api/kinds/errorText";
import { hasMicromamba, installCondaPackages } from "./conda";
import { cacheDir } from "../scripts/lib/directories";
import { paths } from "./config";
import { chooseOrigin, type KubernetesOrigin } from "./kubernetesOrigin";
import { exclusively } from "./lock";
import { goBuild } from "./goBuild";
import { say, step } from "./log";
import { askedVersion, moduleOf, OTHER_PROGRAMS } from "./otherKubernetes";
import { put, Refusal, run, trySync } from "./run";

/** A program that is built from a folder in `go/`. */
interface Part {
  readonly name: string;
  /** The name shown in progress messages. */
  readonly title: string;
  /** Go packages, separated by spaces. Each becomes one binary. */
  readonly source: string;
  /** The text of go.mod, for a program that has no folder. */
  readonly goMod?: string;
  readonly ldflags?: readonly string[];
  /** The folder in `go/`. Defaults to the name. */
  readonly folder?: string;
  /** The module file in that folder. Defaults to go.mod. */
  readonly goModFile?: string;
  /** Names of links to the binary, which selects its behaviour by the name that it is called by. */
  readonly names?: readonly string[];
  /** A folder from one of the program's modules that is copied next to the binary. */
  readonly kept?: { readonly module: string; readonly folder: string };
}

const KUBERNETES = "1.34.2";
const kubernetesVersion = (version: string, released: Readonly<Record<string, string>> = {}): string[] => {
  const [major, minor] = version.split(".");
  const values = { gitVersion: `v${version}`, gitMajor: major, gitMinor: minor, ...released };
  return Object.entries(values).flatMap(([key, value]) => [
    "-X",
    `k8s.io/component-base/version.${key}=${value}`,
  ]);
};

/** All cluster components in one binary, so that their shared code is compiled and linked once. */
const CLUSTER: Part = {
  name: "cluster",
  title: "Kubernetes",
  source: ".",
  ldflags: kubernetesVersion(KUBERNETES, {
    gitCommit: "8cc511e399b929453cd98ae65b419c3cc227ec79",
    gitTreeState: "clean",
    buildDate: "2025-11-11T00:00:00Z",
  }),
  names: ["coredns", "kube-apiserver", "kube-controller-manager", "kube-proxy", "kube-scheduler", "kubelet"],
};

/** conda-forge's builds of the same programs, and of kubectl. They need no library except glibc. */
const PREBUILT = [
  "kubernetes-server=1.34.3",
  "kubernetes-node=1.34.3",
  "kubernetes-client=1.34.3",
  "coredns=1.8.4",
];

const prebuiltDir = (): string =>
  join(cacheDir(), "bin", `conda-${createHash("sha256").update(PREBUILT.join()).digest("hex").slice(0, 12)}`);

function origin(): KubernetesOrigin {
  const directories = { conda: prebuiltDir(), source: binDir(CLUSTER) };
  return chooseOrigin({
    requested: process.env["KUBERNETES_FROM"],
    cached: (["conda", "source"] as const).filter((name) => existsSync(directories[name])),
    hasMicromamba: hasMicromamba(),
  });
}

/** Programs that Debian has in a compatible version. Using them saves a tenth of the compile time. */
const READY_MADE: Readonly<Record<string, Package>> = {
  etcd: { name: "etcd-server", version: "3.5.16-4" },
  kubectl: { name: "kubectl", version: "1.32.3+ds-2" },
};

/** Returns the build of the Kubernetes version that `KUBERNETES` requests, if any. */
function otherPart(): Part | undefined {
  const version = askedVersion(KUBERNETES);
  if (version === undefined) return undefined;
  return {
    name: `kubernetes-${version}`,
    title: `Kubernetes ${version}`,
    source: OTHER_PROGRAMS.map((name) => `k8s.io/kubernetes/cmd/${name}`).join(" "),
    goMod: moduleOf(version),
    ldflags: kubernetesVersion(version),
  };
}

/** Test tools, which are built on first use. */
const TOOLS: readonly Part[] = [
  { name: "helm", title: "Helm", source: "helm.sh/helm/v3/cmd/helm" },
  {
    name: "schemas-newest",
    title: "the CRD validator of the newest Kubernetes version",
    source: ".",
    folder: "schemas",
  },
  {
    name: "schemas-oldest",
    title: "the CRD validator of the oldest Kubernetes version",
    source: ".",
    folder: "schemas",
    goModFile: "oldest.mod",
  },
  { name: "versitygw", title: "an S3 server", source: "github.com/versity/versitygw/cmd/versitygw" },
  {
    name: "fake-gcs-server",
    title: "a Google Cloud Storage server",
    source: "github.com/fsouza/fake-gcs-server",
  },
  {
    name: "cert-manager",
    title: "cert-manager",
    source: ".",
    kept: { module: "github.com/cert-manager/cert-manager", folder: "deploy/crds" },
  },
  {
    name: "csi",
    title: "the CSI driver",
    source: ".",
    kept: { module: "github.com/kubernetes-csi/external-snapshotter/client/v8", folder: "config/crd" },
  },
];

const sources = ({ name, folder = name }: Part): string => join(__dirname, "go", folder);

/** Hashes all inputs of a program's build. */
function keyOf(part: Part): string {
  const hash = createHash("sha256").update(JSON.stringify(part, ["name", "source", "ldflags", "names"]));
  if (part.goMod !== undefined) hash.update(part.goMod);
  else
    for (const file of readdirSync(sources(part)).sort())
      hash.update(readFileSync(join(sources(part), file)));
  return `${part.name}-${hash.digest("hex").slice(0, 12)}`;
}

const binDir = (part: Part): string => join(cacheDir(), "bin", keyOf(part));

/**
 * Provides the binaries that are not cached, which can take minutes. @throws UserFacingError without a usable
 * Go.
 */
export async function buildBinaries(): Promise<void> {
  const other = otherPart();
  await Promise.all([provideKubernetes(), fetchReadyMade()]);
  if (other !== undefined) await buildPart(other);
}

async function provideKubernetes(): Promise<void> {
  if (origin() === "source") return buildPart(CLUSTER);
  try {
    await exclusively(join(cacheDir(), "conda.lock"), async () => {
      if (existsSync(prebuiltDir())) return;
      await step("downloaded Kubernetes from conda-forge", () =>
        installCondaPackages(prebuiltDir(), PREBUILT),
      );
    });
  } catch (error) {
    if (process.env["KUBERNETES_FROM"] === "conda") throw error;
    say(`Kubernetes could not be downloaded and is compiled instead: ${errorText(error)}`);
    await buildPart(CLUSTER);
  }
}

/**
 * Returns the path of a tool's binary. Builds it first if it is not cached, which takes minutes.
 * @throws UserFacingError without a usable Go.
 */
export async function buildTool(name: string): Promise<string> {
  const part = TOOLS.find((one) => one.name === name);
  if (!part)
    throw new Error(`unknown tool ${name}; the tools are ${TOOLS.map((one) => one.name).join(", ")}`);
  await buildPart(part);
  return join(binDir(part), name);
}

const readyMadeDir = ({ name, version }: Package): string => join(cacheDir(), "bin", `${name}-${version}`);

async function fetchReadyMade(): Promise<void> {
  const missing = Object.values(READY_MADE).filter((one) => !existsSync(readyMadeDir(one)));
  if (missing.length === 0) return;
  await exclusively(join(cacheDir(), "fetch.lock"), () =>
    step(`fetched ${missing.map(({ name }) => name).join(" and ")} from Debian`, async () => {
      for (const one of missing) {
        const staging = `${readyMadeDir(one)}.tmp`;
        rmSync(staging, { recursive: true, force: true });
        await unpackPackage(staging, one, join(cacheDir(), "apt"));
        rmSync(readyMadeDir(one), { recursive: true, force: true });
        renameSync(staging, readyMadeDir(one));
      }
    }),
  );
}

async function buildPart(part: Part): Promise<void> {
  if (existsSync(binDir(part))) return;
  requireGo(part);
  await exclusively(join(cacheDir(), "build.lock"), async () => {
    if (existsSync(binDir(part))) return;
    const work = join(cacheDir(), "go-build");
    try {
      await step(`built ${part.title} from Go modules and cached it`, () => compile(part, work));
    } finally {
      forget(work);
    }
  });
}

/** Deleting gigabytes takes minutes, so this renames the directory and deletes it in a background process. */
export function forget(work: string): void {
  if (!existsSync(work)) return;
  const old = `${work}.${process.pid}`;
  renameSync(work, old);
  spawn("nice", ["rm", "-rf", old], { detached: true, stdio: "ignore" }).unref();
}

function requireGo(part: Part): void {
  const version = /go1\.(\d+)/.exec(trySync("go", ["version"]) ?? "");
  if (Number(version?.[1] ?? 0) >= 24) return;
  throw new Refusal(`Compiling ${part.title} needs Go 1.24 or later on the PATH.`);
}

async function compile(part: Part, work: string): Promise<void> {
  const target = binDir(part);
  const staging = `${target}.tmp`;
  rmSync(staging, { recursive: true, force: true });
  mkdirSync(staging, { recursive: true });
  const { name, title, source, goMod, goModFile, ldflags = [], names = [], kept } = part;
  const packages = source.split(" ");
  const modFlags = [goMod && "-mod=mod", goModFile && `-modfile=${goModFile}`].filter(Boolean);
  const env = {
    GOPATH: join(work, "path"),
    GOMODCACHE: join(work, "path", "pkg", "mod"),
    GOCACHE: join(work, "cache"),
    GOFLAGS: ["-buildvcs=false", "-modcacherw", ...modFlags].join(" "),
    CGO_ENABLED: "0",
  };
  const dir = goMod === undefined ? sources(part) : join(work, "module");
  if (goMod !== undefined) put(join(dir, "go.mod"), goMod);
  const output = packages.length > 1 ? staging : join(staging, name);
  await goBuild({ name: title, dir, packages, output, ldflags, env });
  for (const link of names) symlinkSync(name, join(staging, link));
  if (kept) {
    const options = { cwd: dir, env };
    const from = (await run("go", ["list", "-m", "-f", "{{.Dir}}", kept.module], options)).trim();
    cpSync(join(from, kept.folder), join(staging, kept.folder), { recursive: true });
  }
  renameSync(staging, target);
}

const PROGRAMS: readonly string[] = [...(CLUSTER.names ?? []), ...Object.keys(READY_MADE)];

/** Returns the cache path of a cluster component's binary. @throws if the name is unknown. */
export function binaryOf(name: string): string {
  if (!PROGRAMS.includes(name)) throw new Error(`the sandbox has no binary named ${name}`);
  const other = otherPart();
  if (other !== undefined && OTHER_PROGRAMS.some((one) => one === name)) return join(binDir(other), name);
  if (name !== "etcd" && origin() === "conda") return join(prebuiltDir(), "bin", name);
  const readyMade = READY_MADE[name];
  if (readyMade !== undefined) return join(readyMadeDir(readyMade), "files", "usr", "bin", name);
  return join(binDir(CLUSTER), name);
}

/** Links every program into `.sandbox/bin`. */
export function linkBinaries(): void {
  const { bin } = paths();
  mkdirSync(bin, { recursive: true });
  for (const name of PROGRAMS) {
    rmSync(join(bin, name), { force: true });
    symlinkSync(binaryOf(name), join(bin, name));
  }
}
