export const METHOD_NAMES = ["fscrypt", "gocryptfs"] as const;
export type MethodName = typeof METHOD_NAMES[number];

/** A way to encrypt the folder `open` of a container. */
export interface Method {
  readonly name: MethodName;
  /** Why a container in this folder cannot use it, and what to do; undefined if it can. */
  obstacle(folder: string): string | undefined;
  /** Encrypts the empty folder, and leaves it unlocked. */
  create(container: string, master: Uint8Array): Promise<void>;
  /** False for a wrong key. */
  unlock(container: string, master: Uint8Array): Promise<boolean>;
  /** Does nothing if it is locked. Fails while a file in it is open. */
  lock(container: string): Promise<void>;
}
