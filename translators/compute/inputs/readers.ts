/** The read bits of a mode that lets everybody read. */
export const ALL_READERS = 0o444;

/** The read bits that a stored file leaves to its outputs. The owner of an output keeps that right. */
export function readersOfMode(mode: number): number {
  return mode & ALL_READERS | 0o400;
}

/** The read bits that all these inputs have. An output shows no others, so that its copies are no more readable than they are. */
export function readersOf(inputs: readonly { readonly readers?: number }[]): number {
  return inputs.reduce((common, { readers = ALL_READERS }) => common & readers, ALL_READERS);
}
