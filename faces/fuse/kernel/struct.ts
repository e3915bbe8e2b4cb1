/** `u64` and `i64` are numbers, exact below 2^53; `bits64` is a bigint, for values that use all bits. */
const BYTES = { u16: 2, u32: 4, i32: 4, u64: 8, i64: 8, bits64: 8 } as const;
const LOW = 2 ** 32;
/** Less is copied faster than the kernel is told where it is. */
const TAIL_BYTES_MIN = 16 * 1024;

type Scalar = keyof typeof BYTES;
export type Fields = Readonly<Record<string, Scalar>>;
export type Values<F extends Fields> = { [K in keyof F]: F[K] extends "bits64" ? bigint : number };

/** A C struct without holes, little-endian. */
export class Struct<F extends Fields> {
  readonly fields: { name: string; type: Scalar; offset: number; bytes: number }[] = [];
  readonly bytes: number;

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
    const values: Record<string, number | bigint> = {};
    for (const { name, type, offset } of this.fields) values[name] = readScalar(view, at + offset, type);
    return values as Values<F>;
  }

  /** Leaves the bytes of absent fields as they are. */
  write(view: DataView, at: number, values: Partial<Values<F>>): void {
    for (const { name, type, offset } of this.fields) {
      const value = values[name];
      if (value !== undefined) writeScalar(view, at + offset, type, value);
    }
  }
}

function readScalar(view: DataView, at: number, type: Scalar): number | bigint {
  switch (type) {
    case "u16":
      return view.getUint16(at, true);
    case "u32":
      return view.getUint32(at, true);
    case "i32":
      return view.getInt32(at, true);
    case "u64":
      return view.getUint32(at + 4, true) * LOW + view.getUint32(at, true);
    case "i64":
      return view.getInt32(at + 4, true) * LOW + view.getUint32(at, true);
    case "bits64":
      return view.getBigUint64(at, true);
  }
}

function writeScalar(view: DataView, at: number, type: Scalar, value: number | bigint): void {
  if (typeof value === "bigint") return view.setBigUint64(at, value, true);
  if (type === "u16") return view.setUint16(at, value, true);
  view.setUint32(at, value, true);
  if (type === "u64" || type === "i64") view.setUint32(at + 4, Math.floor(value / LOW), true);
}

/** One message to the kernel, put together from structs and bytes. */
export class Packet {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly view: DataView;
  length = 0;
  /** What comes behind those bytes, and is sent from where it is. */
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
