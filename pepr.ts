/** The Pepr module. The admission pods and the controller pod both run it. */
import "./capabilities/core/startup/runtimePatches"; // Must come first: it patches libraries that the other imports load.
import { PeprModule } from "pepr";
import { accountsCapability } from "./capabilities/accounts";
import { backupCapability } from "./capabilities/backup";
import { coreCapability } from "./capabilities/core";
import { failoverCapability } from "./capabilities/failover";
import { monitoringCapability } from "./capabilities/monitoring";
import { networkCapability } from "./capabilities/network";
import { operationsCapability } from "./capabilities/operations";
import { scalingCapability } from "./capabilities/scaling";
import { tlsCapability } from "./capabilities/tls";
import { updatesCapability } from "./capabilities/updates";
import { createPeprCapability } from "./capabilities/core/startup/peprCapability";
import { startModule } from "./capabilities/core/startup/startModule";
import config from "./package.json";

const capabilities = [
  coreCapability,
  accountsCapability,
  backupCapability,
  tlsCapability,
  scalingCapability,
  failoverCapability,
  updatesCapability,
  networkCapability,
  monitoringCapability,
  operationsCapability,
];

startModule(
  capabilities,
  () => new PeprModule(config, capabilities.map(createPeprCapability), { deferStart: true }),
);
