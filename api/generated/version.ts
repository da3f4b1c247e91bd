// Generated from package.json by "make generate".
export const PORPOISE_VERSION = "0.8.0";
