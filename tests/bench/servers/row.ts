/** One part of `bench-servers`: a file of this folder that exports `measure`, and is named in main.ts. */
export type Measure = (options: { readonly rounds: number }) => Promise<Row[]>;

/** A line of the table. Figures are text, with their unit. */
export interface Row {
  readonly what: string;
  readonly lux9: string;
  /** The figure that it is compared with, measured in interleaved rounds, such as "runit: 31 ms". */
  readonly beside?: string;
  readonly target?: { readonly text: string; readonly isMet: boolean };
}
