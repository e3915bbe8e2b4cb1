import { apiUrl, request } from "./api.ts";

export interface Line {
  readonly kind: string;
  readonly name: string;
  readonly level: "attention" | "working" | "unknown" | "ok";
  readonly text: string;
  readonly command?: string;
  readonly succeeded?: string;
  readonly scannedAt?: string;
  readonly isWarning?: boolean;
  readonly isOnSameDisk?: boolean;
  readonly hasKeptTexts?: boolean;
  readonly leftBy?: string;
  readonly data?: string;
  readonly awaySince?: string;
  readonly progress?: { readonly bytes: number; readonly bytesAll?: number };
  readonly folder?: {
    readonly path: string;
    readonly state: string;
    readonly held: number;
    readonly isOneWay: boolean;
    /** `held` counts the files of a continued backup that the folder would delete or replace. */
    readonly isContinuing?: boolean;
    /** The number of names that are not sent because the volume has deleted or moved them. */
    readonly oldFiles?: number;
    readonly isSendOnly?: boolean;
    readonly canRefill?: boolean;
    readonly ownVersions?: string;
  };
}

export interface Overview {
  readonly level: Line["level"];
  readonly verdict: string;
  readonly lines: Line[];
}

/** It is not kept for offline use, since an old verdict would mislead. */
export async function readOverview(signal: AbortSignal): Promise<Overview> {
  return await (await request(apiUrl("overview"), { signal })).json();
}
