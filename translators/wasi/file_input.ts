import { plainAttr, Qt, S } from "../../9p/interface/mod.ts";
import type { FileServer, RequestContext } from "../../9p/mod.ts";
import { OpenFile } from "./descriptor.ts";
import { INPUT_RIGHTS, Right } from "./rights.ts";

/** A standard input that the guest can read at any offset. */
export interface FileInput {
  readonly size: number;
  /** Fills `into`, a view of the guest's memory, from its start and says how many; 0 is the end. It may block. */
  readAt(into: Uint8Array, offset: number): number;
}

const QID = { type: Qt.FILE, version: 1, path: 0 };
const RIGHTS = INPUT_RIGHTS | Right.FD_SEEK | Right.FD_TELL | Right.FD_ADVISE;

/** The file has no owner and no times, as a result may depend on its contents alone. */
const SERVER: Pick<FileServer<FileInput>, "getattr" | "read"> = {
  getattr: ({ size }) => ({ ...plainAttr(QID, S.IFREG | 0o444, "none", "none", 0), size }),
  read: (input, _handle, offset, into) => input.readAt(into, offset),
};

/** The descriptor of a read-only regular file. */
export function openFileInput(input: FileInput): OpenFile {
  const mount = {
    server: SERVER as FileServer,
    root: input,
    writable: false,
    call: {} as RequestContext,
    device: 0n,
  };
  return new OpenFile(mount, input, undefined, RIGHTS, 0, 0);
}
