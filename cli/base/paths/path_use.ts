import type { ConnectOptions } from "../connect.ts";

/** Paths in a node's tree, and the node. */
export interface Located {
  readonly paths: string[];
  readonly connectOptions: ConnectOptions;
}

/** How a command uses a path. This decides between the two meanings of a path that both the tree and this machine have. */
export interface PathUse {
  /** The path is written, removed or published, and need not exist. A terminal asks about two meanings. */
  readonly changes?: boolean;
  /** With `changes`: the command takes only an existing file, so a path that the tree lacks is not meant for the tree. */
  readonly mustExist?: boolean;
  /** Two meanings are an error. Scripts rely on the tree's meaning in released commands. */
  readonly isStrict?: boolean;
  /** A relative name that exists in Lux9's own mount comes first. */
  readonly prefersHere?: boolean;
  /** The tree's root is in no volume, so `.` means the working directory. */
  readonly needsVolume?: boolean;
  /** A symbolic link to a folder means the link itself, if the tree has it and no slash follows. */
  readonly keepsLink?: boolean;
  /** A mount of another node does not redirect the command. */
  readonly keepsNode?: boolean;
}
