/** The fields, flags and limits of the messages by which a node caches another node's tree (docs/design/remote-cache.md). */
import { ATTRIBUTES } from "./stat.ts";
import { bits32, exact64, list, qid, string, struct, u32, u8 } from "./field.ts";

/** The names that one Tlook may walk. */
export const LOOK_NAMES_MAX = 64;
/** The entries of one directory in a reply. With the longest names and link targets, they still fit into 512 KiB. */
export const LOOK_ENTRIES_MAX = 512;
/** The bytes of a file that come with its open. More would delay the open on a slow link. */
export const LOOK_BYTES_MAX = 32 * 1024;
/** The leases that one session may hold. */
export const LEASES_MAX = 8192;
/** A file with a longer path, in UTF-16 units, gets no lease. */
export const LEASED_PATH_MAX = 512;
/** A longer target of a symbolic link, in UTF-16 units, is left to Treadlink. */
export const TARGET_MAX = 80;
/** The conditions of one request. A rename has two: its file and its new directory. */
export const CONDITIONS_MAX = 2;

/** The requests that may follow a Tif. A Tremove may not, since it must clunk its fid even if it fails. */
export const CONDITIONAL: ReadonlySet<string> = new Set([
  "Tlook",
  "Tsetattr",
  "Tlink",
  "Trename",
  "Tunlinkat",
]);

/** `steps` of Tlook: what to do after the walk. */
export const Step = {
  /** Opens `newfid` with `flags`, and reads the start of the file or of the listing if that is harmless. */
  OPEN: 1,
  /** Lists the open directory `fid` from `cookie` on, with attributes. */
  LIST: 2,
  /** Answers as an OPEN for reading does, but for no program and without a fid. It brings all of the contents, or none. */
  PEEK: 4,
} as const;

/** `found` of Rlook. A reply without a `file` means ENOENT. */
export const Found = {
  /** `entries` is a part of the listing. */
  LISTED: 1,
  /** No entries follow these. */
  END: 2,
  /** Reading the file ahead has no effect and waits for nobody. */
  READS_AHEAD: 4,
  /** The last name is missing, and so is the recipe that would compute it. */
  NO_RECIPE: 8,
  /** Always set. A node of 0.7.0 sends no Tif without it. */
  TAKES_CONDITIONS: 16,
  /** The peer has no limit that a PEEK would use up. */
  TAKES_PEEKS: 32,
  /** No mount in the listed directory has a name that the listing leaves out. */
  HIDES_NO_MOUNT: 64,
} as const;

/** `mode` of Tnews. Each mode first waits for the request `oldtag`, if that is under way. */
export const NewsMode = {
  NOW: 0,
  /** Is answered when a lease is revoked, or when the next WAIT or STOP arrives. */
  WAIT: 1,
  /** Ends the WAIT and the ALARM that are under way. */
  STOP: 2,
  /** Gives up all leases. */
  RESET: 3,
  /** Is answered only when all leases are revoked. So a withdrawn right is reported at once, also just after a WAIT was answered. */
  ALARM: 4,
} as const;

/** One name in a directory. */
export const description = struct({
  name: string,
  qid,
  /** The type bits and the cookie are set only for the entries of a listing. */
  mode: bits32,
  cookie: exact64,
  /** The number by which the server will revoke this description. 0: it must not be cached. */
  lease: u32,
  /** 1 if the file is known to have no extended attributes. */
  lacksXattrs: u8,
  /** The target of a symbolic link; empty if unknown. */
  target: string,
  /** Empty for a file whose stat might compute it. */
  attr: list(struct(ATTRIBUTES), 1),
});

/** New leases in one directory, which is given by its path ("" for the root) and its qid.path. */
const grant = struct({ path: string, dir: exact64, files: list(description, LOOK_ENTRIES_MAX) });

/** The changes to the client's cache since the previous reply, in the order in which the client applies them. */
export const news = struct({
  revokesAll: u8,
  revoked: list(u32, LEASES_MAX),
  granted: list(grant, 1024),
});

/** Holds if the names below `fid` lead to the file with this qid.path. */
export const condition = struct({ fid: u32, wname: list(string, LOOK_NAMES_MAX), file: exact64 });

export type Condition = ReturnType<typeof condition.read>;
export type Description = ReturnType<typeof description.read>;
export type Grant = ReturnType<typeof grant.read>;
export type News = ReturnType<typeof news.read>;
