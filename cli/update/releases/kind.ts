import { RELEASES_VOLUME } from "../../../node/releases/client/mod.ts";
import type { RepositoryKind } from "../signing/mod.ts";

export const RELEASES: RepositoryKind = { command: "release", volume: RELEASES_VOLUME };
