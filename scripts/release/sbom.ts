/** Builds a release's software bill of materials in SPDX 2.3 (https://spdx.github.io/spdx-spec/v2.3/). */
import { createHash } from "node:crypto";

export interface ThirdPartyPackage {
  readonly ecosystem: "npm" | "deb";
  readonly name: string;
  readonly version: string;
  /** Set only for Debian packages. */
  readonly architecture?: string;
}

/** A release file and the third-party packages that it contains. */
export interface ReleaseFileContents {
  readonly file: string;
  readonly packages: readonly ThirdPartyPackage[];
}

/** https://github.com/package-url/purl-spec */
export function formatPackageUrl({ ecosystem, name, version, architecture }: ThirdPartyPackage): string {
  const path = name.split("/").map(encodeURIComponent).join("/");
  const [place, query] = ecosystem === "deb" ? ["debian/", `?arch=${architecture}`] : ["", ""];
  return `pkg:${ecosystem}/${place}${path}@${encodeURIComponent(version)}${query}`;
}

const computeSpdxId = (text: string): string =>
  `SPDXRef-${createHash("sha256").update(text).digest("hex").slice(0, 16)}`;

/** `created` is the commit time, so that the same sources produce the same document. */
export function renderSpdxDocument(
  version: string,
  created: Date,
  parts: readonly ReleaseFileContents[],
): string {
  const all = new Map(parts.flatMap(({ packages }) => packages.map((one) => [formatPackageUrl(one), one])));
  const related = (from: string, relationshipType: string, to: string) => ({
    spdxElementId: from,
    relationshipType,
    relatedSpdxElement: to,
  });
  const listed = {
    packages: [
      ...parts.map(({ file }) => ({ ...buildSpdxPackage(file, version), packageFileName: file })),
      ...[...all].map(([locator, one]) => ({
        ...buildSpdxPackage(one.name, one.version, locator),
        externalRefs: [
          ...[{ referenceCategory: "PACKAGE-MANAGER", referenceType: "purl", referenceLocator: locator }],
        ],
      })),
    ],
    relationships: parts.flatMap(({ file, packages }) => [
      related("SPDXRef-DOCUMENT", "DESCRIBES", computeSpdxId(file)),
      ...packages.map((one) =>
        related(computeSpdxId(file), "CONTAINS", computeSpdxId(formatPackageUrl(one))),
      ),
    ]),
  };
  const digest = createHash("sha256").update(JSON.stringify(listed)).digest("hex");
  const document = {
    spdxVersion: "SPDX-2.3",
    dataLicense: "CC0-1.0",
    SPDXID: "SPDXRef-DOCUMENT",
    name: `porpoise-${version}`,
    documentNamespace: `urn:porpoise:${version}:${digest}`,
    creationInfo: {
      created: created.toISOString().replace(/\.\d+/, ""),
      creators: ["Tool: porpoise-make-release"],
    },
    ...listed,
  };
  return `${JSON.stringify(document, undefined, 1)}\n`;
}

const buildSpdxPackage = (name: string, versionInfo: string, id = name) => ({
  SPDXID: computeSpdxId(id),
  name,
  versionInfo,
  downloadLocation: "NOASSERTION",
  filesAnalyzed: false,
});

/** Parses file names such as `libc6_2.36-9_amd64.deb`. `%3a` is the colon after an epoch. */
export const parseDebianPackageList = (listing: string): ThirdPartyPackage[] =>
  listing.split("\n").flatMap((file) => {
    const [, name = "", version = "", architecture = ""] = /^([^_]+)_([^_]+)_([^_]+)\.deb$/.exec(file) ?? [];
    return name === ""
      ? []
      : [{ ecosystem: "deb", name, version: version.replaceAll("%3a", ":"), architecture } as const];
  });

/** Parses lines such as `node_modules/a/node_modules/@b/c 2.0.0`. */
export const parseNpmPackageList = (lines: readonly string[]): ThirdPartyPackage[] =>
  lines.map((line) => {
    const [path = "", version = ""] = line.split(" ");
    return { ecosystem: "npm", name: path.replace(/^.*node_modules\//, ""), version };
  });
