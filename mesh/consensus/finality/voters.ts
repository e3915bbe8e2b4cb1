export const VOTERS_MAX = 7;

export interface Voter {
  /** The member's identity. */
  readonly member: string;
  /** The key that belongs to its journal. */
  readonly key: string;
}

/** How many of so many voters make a certificate. */
export function quorumOf(voters: number): number {
  return Math.ceil(2 * voters / 3);
}

/** How many may be away while it goes on, and how many may lie or forget while there is one order. */
export function toleranceOf(voters: number): { readonly away: number; readonly lying: number } {
  const quorum = quorumOf(voters);
  return { away: voters - quorum, lying: 2 * quorum - voters - 1 };
}

/** One or two voters cannot replace a lost key without its owner, so there the member's identity may sign instead. */
export function maySign(voters: readonly Voter[], { member, key }: Voter): boolean {
  return voters.some((voter) =>
    voter.member === member && (voter.key === key || voters.length <= 2 && key === member)
  );
}
