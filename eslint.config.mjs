// `pepr build` runs ESLint over the sources first. Oxlint already checks them (.oxlintrc.json),
// so this configuration makes ESLint skip every file.
export default [
  { ignores: ["*/"] },
  { files: ["pepr.ts"], processor: { preprocess: () => [], postprocess: () => [] } },
];
