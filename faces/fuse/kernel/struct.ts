/** `u64` and `i64` are numbers, exact below 2^53; `bits64` is a bigint, for values that use all bits. */
const BYTES = { u16: 2, u32: 4, i32: 4, u64: 8, i64: 8, bits64: 8 } as const;
const LOW = 2 ** 32;
/** Smaller data is cheaper to copy than to pass by writev. */
const TAIL_BYTES_MIN = 16 * 1024;

type Scalar = keyof typeof BYTES;
export type Fields = Readonly<Record<string, Scalar>>;
export type Values<F extends Fields> = { [K in keyof F]: F[K] extends "bits64" ? bigint : number };

interface Field {
  readonly name: string;
  readonly type: Scalar;
  readonly offset: number;
  readonly bytes: number;
}

/** A C struct without holes, little-endian. */
export class Struct<F extends Fields> {
  readonly fields: Field[] = [];
  readonly bytes: number;
  #read: Read | undefined;
  #write: Write | undefined;

  /** `restBytes` follow the fields: padding, or what is of no use here. */
  constructor(fields: F, restBytes = 0) {
    let offset = 0;
    for (const [name, type] of Object.entries(fields)) {
      this.fields.push({ name, type, offset, bytes: BYTES[type] });
      offset += BYTES[type];
    }
    this.bytes = offset + restBytes;
  }

  read(view: DataView, at: number): Values<F> {
    return (this.#read ??= compileRead(this.fields))(view, at) as Values<F>;
  }

  /** Leaves the bytes of absent fields as they are. */
  write(view: DataView, at: number, values: Partial<Values<F>>): void {
    (this.#write ??= compileWrite(this.fields))(view, at, values);
  }
}

/*
 * Each struct gets straight-line functions of its own, as each message of 9P does: a loop over the fields would see every shape
 * of object in one place. The text is made of the table in abi.ts only.
 */

type Read = (view: DataView, at: number) => object;
type Write = (view: DataView, at: number, values: object) => void;

function compileRead(fields: readonly Field[]): Read {
  const parts = fields.map(({ name, type, offset }) => `"${name}": read.${type}(view, at + ${offset})`);
  return new Function("read", `return (view, at) => ({ ${parts.join(", ")} });`)(READ);
}

function compileWrite(fields: readonly Field[]): Write {
  const lines = fields.map(({ name, type, offset }) =>
    `if (values["${name}"] !== undefined) write.${type}(view, at + ${offset}, values["${name}"]);`
  );
  return new Function("write", `return (view, at, values) => { ${lines.join("\n")} };`)(WRITE);
}

const READ: Record<Scalar, (view: DataView, at: number) => number | bigint> = {
  u16: (view, at) => view.getUint16(at, true),
  u32: (view, at) => view.getUint32(at, true),
  i32: (view, at) => view.getInt32(at, true),
  u64: (view, at) => view.getUint32(at + 4, true) * LOW + view.getUint32(at, true),
  i64: (view, at) => view.getInt32(at + 4, true) * LOW + view.getUint32(at, true),
  bits64: (view, at) => view.getBigUint64(at, true),
};

function write64(view: DataView, at: number, value: number): void {
  view.setUint32(at, value, true);
  view.setUint32(at + 4, Math.floor(value / LOW), true);
}

const WRITE: Record<Scalar, (view: DataView, at: number, value: never) => void> = {
  u16: (view, at, value: number) => view.setUint16(at, value, true),
  u32: (view, at, value: number) => view.setUint32(at, value, true),
  i32: (view, at, value: number) => view.setInt32(at, value, true),
  u64: write64,
  i64: write64,
  bits64: (view, at, value: bigint) => view.setBigUint64(at, value, true),
};

/** One message to the kernel, put together from structs and bytes. */
export class Packet {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly view: DataView;
  length = 0;
  /** Data that follows those bytes, and is sent without a copy. */
  tail: Uint8Array<ArrayBuffer> | undefined;

  constructor(capacity: number) {
    this.bytes = new Uint8Array(capacity);
    this.view = new DataView(this.bytes.buffer);
  }

  get wholeLength(): number {
    return this.length + (this.tail?.length ?? 0);
  }

  /** Absent fields are 0. */
  put<F extends Fields>(struct: Struct<F>, values: Partial<Values<F>>): this {
    const at = this.length;
    this.zeros(struct.bytes);
    struct.write(this.view, at, values);
    return this;
  }

  data(bytes: Uint8Array): this {
    this.bytes.set(bytes, this.length);
    this.length += bytes.length;
    return this;
  }

  /** As `data`, for the last bytes of a reply. They must stay as they are until it is sent. */
  endWith(bytes: Uint8Array<ArrayBuffer>): void {
    if (bytes.length < TAIL_BYTES_MIN) this.data(bytes);
    else this.tail = bytes;
  }

  zeros(count: number): this {
    this.bytes.fill(0, this.length, this.length += count);
    return this;
  }
}
