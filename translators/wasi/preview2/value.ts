/** The resources that a guest can hold. A resource's index here is its type for the engine. */
export const RESOURCES = ["input-stream", "output-stream", "pollable", "network"] as const;
export type Resource = typeof RESOURCES[number];

/** A result of a host function. A number is a u32, a bigint a u64, and `null` an option's `none`. */
export type Value =
  | boolean
  | number
  | bigint
  | string
  | null
  | Uint8Array
  | Value[]
  | { readonly tuple: Value[] }
  | { readonly record: Readonly<Record<string, Value>> }
  /** A case without a payload. */
  | { readonly variant: string }
  | { readonly enum: string }
  | { readonly isOk: boolean; readonly value?: Value }
  | { readonly resource: Resource; readonly id: number };

/** The arguments of a call, by position. The guest declares their types, so each method throws on another type. */
export interface CallArguments {
  u8(index: number): number;
  u64(index: number): bigint;
  /** Of a `result`. */
  isOk(index: number): boolean;
  bytes(index: number): Uint8Array;
  /** Of a resource. */
  id(index: number): number;
  /** Of a list of resources. */
  ids(index: number): number[];
}
