import type { Release } from "./manifest.ts";
import { compareVersions } from "./version.ts";

export type Channel = "stable" | "latest";
export const STABLE_LAG_HOURS = 48;

export interface ChannelQuery {
  readonly channel: Channel;
  /** How long `stable` lags `latest`. */
  readonly lagHours?: number;
  readonly arch: string;
  /** Only newer versions are offered. */
  readonly running?: string;
  /** Versions that failed on some node. */
  readonly failed?: readonly string[];
  readonly nowMs: number;
}

export interface Offer {
  /** The release to run; absent if there is no newer one. */
  readonly release?: Release;
  /** The still newer release that comes next, and when. A clock that is behind shows here. */
  readonly waiting?: { readonly release: Release; readonly untilMs: number };
}

/** The newest release of a channel. Withdrawn and failed ones are skipped, and `stable` skips pre-releases. */
export function channelRelease(releases: readonly Release[], query: ChannelQuery): Offer {
  const { channel, lagHours = STABLE_LAG_HOURS, arch, running, failed = [], nowMs } = query;
  const candidates = releases
    .filter((one) => one.arch === arch && one.withdrawn === undefined && !failed.includes(one.version))
    .filter(({ version }) => running === undefined || compareVersions(version, running) > 0)
    .filter(({ version }) => channel === "latest" || !version.includes("-"))
    .sort((a, b) => compareVersions(b.version, a.version));
  const lagMs = channel === "latest" ? 0 : lagHours * 3_600_000;
  let waiting: Offer["waiting"];
  for (const release of candidates) {
    const untilMs = release.publishedMs + lagMs;
    // Without a lag the clock is not asked, so a wrong one delays nothing.
    if (lagMs === 0 || untilMs <= nowMs) return { release, ...waiting && { waiting } };
    if (!waiting || untilMs < waiting.untilMs) waiting = { release, untilMs };
  }
  return { ...waiting && { waiting } };
}
