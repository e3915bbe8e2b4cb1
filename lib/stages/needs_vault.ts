interface Contents {
  readonly contents?: "whole" | "on-demand";
  readonly missing?: { readonly files: number };
  /** It is bounded, and its synced folders have all files that it has evicted. */
  readonly hasAllInFolders?: boolean;
}

/** This node's copy of a shared volume, with the others. */
interface Copies extends Contents {
  readonly evictsTo?: "vault" | "copy";
  readonly complete?: readonly string[];
  readonly copies: readonly (Contents & { readonly isBounded?: boolean })[];
}

/** Whether a whole copy lacks contents that no connected node sends, as a bounded one has evicted them. */
export function needsVault({ contents, missing }: Contents, here: Copies): boolean {
  const bounded = [
    ...here.evictsTo === "vault" ? [here] : [],
    ...here.copies.filter(({ isBounded }) => isBounded),
  ];
  return contents === "whole" && !!missing?.files && here.complete?.length === 0 &&
    bounded.some(({ missing }) => missing?.files) &&
    !bounded.some(({ missing, hasAllInFolders }) => missing?.files && hasAllInFolders);
}
