/** The signed release of the version and architecture that a report names. */
export type SignedRelease =
  | {
    readonly state: "signed";
    readonly digest: string;
    readonly portableDigest?: string;
    readonly isWithdrawn: boolean;
    readonly files?: readonly { readonly path: string; readonly sha256: string }[];
  }
  /** The mesh has signed releases, but not this one. */
  | { readonly state: "unsigned" }
  /** This node has never had signed releases, or cannot verify them now. */
  | { readonly state: "no-releases" | "unreadable"; readonly reason: string };

export type ReleaseComparison = "equal" | "differs" | Exclude<SignedRelease["state"], "signed">;

export function compareRelease(
  { digest, portableDigest }: { readonly digest: string; readonly portableDigest?: string },
  signed: SignedRelease,
): ReleaseComparison {
  if (signed.state !== "signed") return signed.state;
  return digest === signed.digest || portableDigest && portableDigest === signed.portableDigest
    ? "equal"
    : "differs";
}
