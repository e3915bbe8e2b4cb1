/** The messages between the page and its Worker, faces/page/worker. */
type Bytes = Uint8Array<ArrayBuffer>;

export type Job =
  | {
    readonly kind: "run";
    readonly pipeline: string;
    readonly input: Bytes;
    readonly names: readonly string[];
  }
  | { readonly kind: "merge"; readonly path: string; readonly base: Bytes; readonly sides: readonly Bytes[] };

export interface Outcome {
  /** Absent where texts do not merge. */
  readonly bytes?: Bytes;
  readonly notes?: string;
  readonly error?: string;
}
