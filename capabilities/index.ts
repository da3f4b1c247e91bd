/** Every capability. RBAC rules are generated from these exports, so export nothing else here. */
export { accountsCapability } from "./accounts";
export { backupCapability } from "./backup";
export { coreCapability } from "./core";
export { failoverCapability } from "./failover";
export { monitoringCapability } from "./monitoring";
export { networkCapability } from "./network";
export { operationsCapability } from "./operations";
export { scalingCapability } from "./scaling";
export { tlsCapability } from "./tls";
export { updatesCapability } from "./updates";
