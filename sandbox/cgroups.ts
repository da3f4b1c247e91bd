/**
 * Each node's pods run under one cgroup, so that the node's processes can be listed and killed together. For
 * the CPU controller only, they stay in the root cgroup: see `renderRuncWrapper` in render.ts.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SANDBOX_NODES } from "./config";

const ROOT = "/sys/fs/cgroup";

const isV2 = (): boolean => existsSync(join(ROOT, "cgroup.controllers"));

/** The directories in which a node's cgroup must exist: one per controller in v1, one in v2. */
function listHierarchies(): string[] {
  if (isV2()) return [ROOT];
  return readdirSync(ROOT)
    .map((name) => join(ROOT, name))
    .filter((path) => existsSync(join(path, "cgroup.procs")));
}

/** Creates a node's cgroup in every hierarchy. */
export function createNodeCgroup(name: string): void {
  for (const hierarchy of listHierarchies()) {
    const dir = join(hierarchy, name);
    mkdirSync(dir, { recursive: true });
    if (!isV2()) copyCpuset(hierarchy, dir);
  }
  if (isV2()) delegateControllers();
}

/** In v1 a new cpuset is empty and admits no process. */
function copyCpuset(from: string, to: string): void {
  for (const file of ["cpuset.cpus", "cpuset.mems"]) {
    const source = join(from, file);
    if (existsSync(source)) writeFileSync(join(to, file), readFileSync(source));
  }
}

function delegateControllers(): void {
  for (const controller of readFileSync(join(ROOT, "cgroup.controllers"), "utf8").trim().split(" ")) {
    try {
      writeFileSync(join(ROOT, "cgroup.subtree_control"), `+${controller}`);
    } catch {
      continue; // The controller is bound elsewhere. The kubelet reports an error if it needs it.
    }
  }
}

const CGROUPS: readonly string[] = SANDBOX_NODES.map((node) => node.netns);

/** Removes the sandbox's cgroups, deepest first. They must contain no processes. */
export function removeSandboxCgroups(): void {
  for (const hierarchy of listHierarchies()) {
    for (const name of CGROUPS) removeTree(join(hierarchy, name));
  }
}

function removeTree(dir: string): void {
  if (!existsSync(dir)) return;
  for (const entry of readdirSync(dir, { withFileTypes: true })) {
    if (entry.isDirectory()) removeTree(join(dir, entry.name));
  }
  try {
    rmdirSync(dir);
  } catch {
    return; // A process in the cgroup is still exiting. The caller retries.
  }
}

export const listLeftoverCgroups = (): string[] =>
  listHierarchies().flatMap((dir) =>
    CGROUPS.map((name) => join(dir, name)).filter((path) => existsSync(path)),
  );
