/**
 * The globals of the web that need neither a network nor a thread.
 *
 * @module
 */
import { Blob, File } from "./blob.ts";
import { clone } from "./clone.ts";
import { CRYPTO } from "./crypto.ts";
import { AbortController, AbortSignal, CustomEvent, Event, EventTarget } from "./events.ts";
import { FormData, Headers } from "./fields.ts";
import { library } from "./library.ts";
import { Request, Response } from "./messages.ts";
import {
  CompressionStream,
  DecompressionStream,
  TextDecoderStream,
  TextEncoderStream,
} from "./transforms.ts";

const FROM_LIBRARIES = {
  url: "URL URLSearchParams",
  streams:
    `ReadableStream ReadableStreamDefaultReader ReadableStreamDefaultController ReadableStreamBYOBReader
    ReadableStreamBYOBRequest ReadableByteStreamController WritableStream WritableStreamDefaultWriter
    WritableStreamDefaultController TransformStream TransformStreamDefaultController ByteLengthQueuingStrategy
    CountQueuingStrategy`,
};

export function defineWebGlobals(): void {
  const classes = {
    ...{ Blob, File, FormData, Headers, Request, Response },
    ...{ AbortController, AbortSignal, CustomEvent, Event, EventTarget },
    ...{ CompressionStream, DecompressionStream, TextDecoderStream, TextEncoderStream },
  };
  for (const [value, { prototype }] of Object.entries(classes)) {
    Object.defineProperty(prototype, Symbol.toStringTag, { value, configurable: true });
  }
  Object.assign(globalThis, classes, { crypto: CRYPTO, structuredClone: clone });
  for (const from of ["url", "streams"] as const) {
    for (const name of FROM_LIBRARIES[from].split(/\s+/)) {
      Object.defineProperty(globalThis, name, {
        get: () => Reflect.get(library(from), name),
        set: (value) => Object.defineProperty(globalThis, name, { value, writable: true }),
        configurable: true,
      });
    }
  }
}
