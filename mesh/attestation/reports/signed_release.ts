interface Hashes {
  readonly digest: string;
  readonly portableDigest?: string;
  readonly files?: readonly { readonly path: string; readonly sha256: string }[];
}

/** The signed release of the version and architecture that a report names. */
export type SignedRelease =
  | Hashes & {
    readonly state: "signed";
    readonly isWithdrawn: boolean;
    /** The release without its bundled modules, as a checkout or an installation from git has it. */
    readonly sourceOnly?: Hashes;
  }
  /** The mesh has signed releases, but not this one. */
  | { readonly state: "unsigned" }
  /** This node has never had signed releases, or cannot verify them now. */
  | { readonly state: "no-releases" | "unreadable"; readonly reason: string };

export type ReleaseComparison = "equal" | "differs" | Exclude<SignedRelease["state"], "signed">;

export function compareRelease(
  { digest, portableDigest }: Hashes,
  signed: SignedRelease,
): ReleaseComparison {
  if (signed.state !== "signed") return signed.state;
  const isEqual = (form: Hashes) =>
    digest === form.digest || (portableDigest !== undefined && portableDigest === form.portableDigest);
  return isEqual(signed) || (signed.sourceOnly && isEqual(signed.sourceOnly)) ? "equal" : "differs";
}
