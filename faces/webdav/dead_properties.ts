/** Properties that clients set. All of a file are one extended attribute, so they change together and move with it. */
import { Errno, errnoOf, NineError, type Tree } from "../../9p/mod.ts";
import { inTurn } from "../client/files/mod.ts";
import { davDocument, elementsOf, formatXml, keyOf, parseXml, type XmlElement } from "./xml.ts";

const XATTR = "user.webdav.properties";
/** XATTR_SIZE_MAX of Linux. */
const BYTES_MAX = 64 * 1024;

/** By `keyOf`. */
export type DeadProperties = Map<string, XmlElement>;

export async function readProperties(tree: Tree, path: string): Promise<DeadProperties> {
  const file = await tree.walk(path, { follow: true });
  try {
    return new Map(elementsOf(parseXml(await file.getxattr(XATTR))).map((one) => [keyOf(one), one]));
  } catch (thrown) {
    // Anybody who may write the file may put something else into the attribute: that is EINVAL.
    const none: number[] = [Errno.ENODATA, Errno.EOPNOTSUPP, Errno.EINVAL];
    if (none.includes(errnoOf(thrown))) return new Map();
    throw thrown;
  } finally {
    file.letGo();
  }
}

/** Updates of one path run in turn. ENOSPC if the result is too large; EOPNOTSUPP where files have no attributes. */
export function updateProperties(
  tree: Tree,
  path: string,
  edit: (all: DeadProperties) => void,
): Promise<void> {
  return inTurn(path, async () => {
    const all = await readProperties(tree, path);
    const hadAny = all.size > 0;
    edit(all);
    if (!hadAny && all.size === 0) return;
    await using file = await tree.walk(path, { follow: true });
    await file.setxattr(XATTR, all.size === 0 ? null : encode(all));
  });
}

function encode(all: DeadProperties): Uint8Array {
  const xml = Array.from(all.values(), (one) => formatXml(one)).join("");
  const bytes = new TextEncoder().encode(davDocument("prop", xml));
  if (bytes.length > BYTES_MAX) {
    throw new NineError("ENOSPC", `Properties of ${bytes.length} bytes; a file may have ${BYTES_MAX}`);
  }
  try {
    parseXml(bytes);
  } catch {
    throw new NineError("ENOSPC", "The properties have too many elements to be read again");
  }
  return bytes;
}
