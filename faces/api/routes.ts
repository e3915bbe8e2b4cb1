import type { FaceNode } from "../http/mod.ts";
import { deviceRoutes } from "./devices.ts";
import { fileRoutes } from "./files.ts";
import { linkRoutes } from "./links.ts";
import { adviceRoutes } from "./node/advice.ts";
import { askRoutes } from "./node/ask.ts";
import { computeRoutes } from "./node/compute.ts";
import { conflictRoutes } from "./node/conflicts.ts";
import { eventRoutes } from "./events/events.ts";
import { historyRoutes } from "./node/history.ts";
import { meshRoutes } from "./node/mesh.ts";
import { overviewRoutes } from "./node/overview.ts";
import { recoveryRoutes } from "./node/recovery.ts";
import { serverRoutes } from "./node/servers.ts";
import { setupRoutes } from "./node/setup.ts";
import { snapshotRoutes } from "./node/snapshots.ts";
import { statusRoutes } from "./node/status.ts";
import type { Api } from "./schemas.ts";
import { searchRoutes } from "./search.ts";
import { zipRoutes } from "./zip.ts";
import { lossRoutes } from "./node/losses.ts";
import { placeRoutes } from "./places.ts";

/** In the order of the document. */
export const ROUTES: readonly ((api: Api, node: FaceNode) => void)[] = [
  fileRoutes,
  placeRoutes,
  searchRoutes,
  zipRoutes,
  linkRoutes,
  deviceRoutes,
  historyRoutes,
  recoveryRoutes,
  snapshotRoutes,
  conflictRoutes,
  computeRoutes,
  meshRoutes,
  lossRoutes,
  serverRoutes,
  statusRoutes,
  overviewRoutes,
  setupRoutes,
  adviceRoutes,
  eventRoutes,
  askRoutes,
];
