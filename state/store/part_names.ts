/** The hidden temporary names of unfinished uploads, and of copies that are to replace a file. */
const PART_NAME = /^\.lux9-(part-[0-9a-f]{24}|[0-9a-f]{8})$/;

export function isPartName(name: string): boolean {
  return PART_NAME.test(name);
}
