import { Buffer } from "node:buffer";
import { arrivedText } from "../../../lib/saves/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { type File, FILE_BYTES_MAX } from "../ledger/mod.ts";

/** The text of a file that is open for writing. It becomes one change at close or fsync, so other nodes never see a part. */
export class Draft {
  bytes: Buffer = Buffer.alloc(0);
  /** The stamp of the file that the writer started from. */
  base: string | null = null;
  /** `failed`: a write did not fit. The file stays as it was then, and is not cut off. */
  state: "clean" | "changed" | "failed" = "clean";
  time = Date.now();
  writers = 0;
  /** The error of the write that failed. */
  failure: NineError | undefined;
  /** The text up to the end of the write that failed. */
  arrived: Uint8Array | undefined;
  /** The bytes have been kept as a refused text. A write makes them a new text. */
  isKept = false;
  /** The file did not exist before this draft, although an empty one may have been agreed on since. */
  isNew = false;
  /** Set if the file replaces one that was just removed. */
  replacement: Disposable | undefined;

  /** `serial` grows with each draft. */
  constructor(public serial: number, public mode: number, file: File | undefined) {
    this.load(file);
  }

  load(file: File | undefined): void {
    this.bytes = Buffer.from(file?.data ?? "", "base64");
    this.base = file?.stamp ?? null;
  }

  write(offset: number, data: Uint8Array): void {
    try {
      this.resize(Math.max(this.bytes.length, offset + data.length));
    } catch (thrown) {
      this.arrived ??= arrivedText(this.bytes, offset, data);
      throw thrown;
    }
    this.bytes.set(data, offset);
  }

  resize(size: number): void {
    if (size > FILE_BYTES_MAX || this.state === "failed") {
      this.state = "failed";
      throw this.failure = new NineError(
        "EFBIG",
        `A file in /agreed has at most ${FILE_BYTES_MAX} bytes: this one stays as it was`,
      );
    }
    // Readers may hold the old bytes.
    const bytes = Buffer.alloc(size);
    this.bytes.copy(bytes);
    this.bytes = bytes;
    this.state = "changed";
    this.isKept = false;
    this.time = Date.now();
  }
}
