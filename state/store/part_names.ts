/** The hidden names under which uploads, and copies that are to replace a file, grow until they are whole. */
const PART_NAME = /^\.lux9-(part-[0-9a-f]{24}|[0-9a-f]{8})$/;

export function isPartName(name: string): boolean {
  return PART_NAME.test(name);
}
