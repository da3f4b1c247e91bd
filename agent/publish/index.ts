/** Publishes EndpointSlices, the pod's role label and events. */
export type { PublishTarget } from "./target";
export type { PublishOutcome } from "./conditionalWrite";
export { createFileTarget, readSliceFile, type SliceFile } from "./files";
export { createKubeTarget, SERVICE_ACCOUNT } from "./kube";
export { createPublisher, type Publisher } from "./publisher";
export { Holders } from "./holders";
export { RouteTeller, tellingProxies } from "./route";
