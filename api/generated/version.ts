// Generated from package.json by "make generate".
export const PORPOISE_VERSION = "0.7.0";
