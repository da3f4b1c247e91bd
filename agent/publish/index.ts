/** Publishes EndpointSlices, the pod's role label and events. */
export type { EndpointPublishTarget } from "./target";
export type { EndpointPublishOutcome } from "./conditionalWrite";
export { createFilePublishTarget, readEndpointSliceFile, type EndpointSliceFile } from "./files";
export { createKubePublishTarget, SERVICE_ACCOUNT_DIRECTORY } from "./kube";
export { createEndpointPublisher, type EndpointPublisher } from "./publisher";
export { ProxyPauseTracker } from "./holders";
export { ProxyRouteNotifier, withProxyNotifications } from "./route";
