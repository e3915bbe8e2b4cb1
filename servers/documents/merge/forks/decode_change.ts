/** Reads the operations of one change from Automerge's binary format. Automerge's own decoder fails at integers beyond 2^53. */
import { nextPart, Reader } from "../binary_format.ts";
import type { Heads } from "../engine.ts";
import { ROOT } from "../values.ts";

export interface DecodedChange {
  readonly actor: string;
  readonly startOp: number;
  readonly hash: string;
  readonly deps: Heads;
  readonly ops: readonly DecodedOperation[];
}

export interface DecodedOperation {
  readonly action: string;
  readonly obj: string;
  readonly key?: string;
  readonly elemId?: string;
  readonly insert?: boolean;
  /** Only numbers are read. */
  readonly value?: unknown;
  readonly datatype?: string;
  /** The operations whose values it affects. */
  readonly pred: readonly string[];
}

const Column = {
  OBJECT_ACTOR: 1,
  OBJECT_COUNTER: 2,
  KEY_ACTOR: 17,
  KEY_COUNTER: 19,
  KEY: 21,
  INSERT: 52,
  ACTION: 66,
  VALUE_TYPE: 86,
  VALUE: 87,
  PRED_COUNT: 112,
  PRED_ACTOR: 113,
  PRED_COUNTER: 115,
} as const;
const ACTIONS = ["makeMap", "set", "makeList", "del", "makeText", "inc", "makeTable", "mark"];
const NUMBER_TYPES: Readonly<Record<number, string>> = { 3: "uint", 4: "int", 5: "f64", 8: "counter" };

/** The bytes come from Automerge, which has checked them. */
export function decodeChange(bytes: Uint8Array): DecodedChange {
  const { hash, body } = nextPart(new Reader(bytes));
  const deps = body.hashes();
  const actor = body.sized().toHex();
  body.number(); // sequence number
  const startOp = body.number();
  body.number(); // time
  body.sized(); // message
  const actors = [actor, ...body.list(() => body.sized().toHex())];
  const columns = new Map(body.columns().map(({ kind, length }) => [kind, body.take(length)]));
  const column = (kind: number) => new Reader(columns.get(kind) ?? new Uint8Array());
  const numbers = (kind: number) => runs(column(kind), (from) => from.number());
  const sums = (kind: number) => {
    let sum = 0;
    return runs(column(kind), (from) => from.number(true)).map((step) =>
      step === undefined ? step : sum += step
    );
  };
  const ids = (counters: (number | undefined)[], actorColumn: number) =>
    numbers(actorColumn).map((index, i) => index === undefined ? index : `${counters[i]}@${actors[index]}`);

  const objects = ids(numbers(Column.OBJECT_COUNTER), Column.OBJECT_ACTOR);
  const elements = ids(sums(Column.KEY_COUNTER), Column.KEY_ACTOR);
  const keys = runs(
    column(Column.KEY),
    (from) => new TextDecoder("utf-8", { ignoreBOM: true }).decode(from.sized()),
  );
  const inserts = booleans(column(Column.INSERT));
  const valueTypes = numbers(Column.VALUE_TYPE);
  const values = column(Column.VALUE);
  const predCounts = numbers(Column.PRED_COUNT);
  const preds = ids(sums(Column.PRED_COUNTER), Column.PRED_ACTOR) as string[];
  let predsRead = 0;
  const ops = numbers(Column.ACTION).map((action, i): DecodedOperation => {
    const lengthAndType = valueTypes[i] ?? 0;
    const datatype = NUMBER_TYPES[lengthAndType % 16];
    return {
      action: ACTIONS[action!] ?? "unknown",
      obj: objects[i] ?? ROOT,
      ...keys[i] === undefined ? { elemId: elements[i] ?? "_head" } : { key: keys[i] },
      insert: inserts[i],
      value: numberIn(values.take(Math.floor(lengthAndType / 16)), datatype),
      datatype,
      pred: preds.slice(predsRead, predsRead += predCounts[i] ?? 0),
    };
  });
  return { actor, startOp, hash, deps, ops };
}

/** A positive length repeats one value, a negative one lists values, and 0 is followed by a number of nulls. */
function runs<T>(column: Reader, read: (from: Reader) => T): (T | undefined)[] {
  const values: (T | undefined)[] = [];
  while (!column.isAtEnd) {
    const length = column.number(true);
    const repeated = length > 0 ? read(column) : undefined;
    for (let left = Math.abs(length) || column.number(); left > 0; left--) {
      values.push(length < 0 ? read(column) : repeated);
    }
  }
  return values;
}

/** The lengths of alternating runs, beginning with false. */
function booleans(column: Reader): boolean[] {
  const values: boolean[] = [];
  for (let value = false; !column.isAtEnd; value = !value) {
    for (let left = column.number(); left > 0; left--) values.push(value);
  }
  return values;
}

function numberIn(bytes: Uint8Array, datatype: string | undefined): number | undefined {
  if (datatype === "f64") return new DataView(bytes.buffer, bytes.byteOffset).getFloat64(0, true);
  return datatype ? new Reader(bytes).number(datatype !== "uint") : undefined;
}
