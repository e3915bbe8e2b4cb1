/** Request and Response of the Fetch Standard, as values: nothing is sent. */
import { missing } from "../missing.ts";
import { Blob } from "./blob.ts";
import { isBytes } from "../encoding.ts";
import { AbortSignal } from "./events.ts";
import { FormData, Headers } from "./fields.ts";
import { library } from "./library.ts";

const FORM_TYPE = "application/x-www-form-urlencoded";
const REQUEST_DEFAULTS = {
  ...{
    mode: "cors",
    credentials: "same-origin",
    cache: "default",
    redirect: "follow",
    referrer: "about:client",
  },
  ...{ referrerPolicy: "", integrity: "", keepalive: false, duplex: "half", destination: "" },
};

type Bytes = ReadableStream<Uint8Array>;

class Message {
  readonly headers: Headers;
  #body: Bytes | null = null;

  constructor(body: unknown, headers: object | undefined) {
    this.headers = new Headers(headers);
    if (body === undefined || body === null) return;
    if (body instanceof FormData) missing("multipart/form-data");
    if (Symbol.asyncIterator in Object(body)) {
      const { ReadableStream } = library("streams");
      this.#body = body instanceof ReadableStream ? body : ReadableStream.from(body as Bytes);
      return;
    }
    this.#body = new Blob([body]).stream();
    const textType = Object(body)[Symbol.toStringTag] === "URLSearchParams" ? FORM_TYPE : "text/plain";
    const type = body instanceof Blob ? body.type : isBytes(body) ? "" : `${textType};charset=UTF-8`;
    if (type && !this.headers.has("content-type")) this.headers.set("content-type", type);
  }

  get body(): Bytes | null {
    return this.#body;
  }

  get bodyUsed(): boolean {
    // The standard's slot [[disturbed]], as web-streams-polyfill names it.
    return Object(this.#body)._disturbed ?? false;
  }

  async blob(): Promise<Blob> {
    if (this.bodyUsed) throw new TypeError("The body was read already");
    const chunks = await Array.fromAsync(this.#body ?? []);
    if (!chunks.every(isBytes)) throw new TypeError("A body's stream must give bytes");
    return new Blob(chunks, { type: this.headers.get("content-type")?.replace(/\s*;\s*/g, ";") });
  }

  async bytes(): Promise<Uint8Array> {
    return await (await this.blob()).bytes();
  }

  async arrayBuffer(): Promise<ArrayBuffer> {
    return await (await this.blob()).arrayBuffer();
  }

  async text(): Promise<string> {
    return await (await this.blob()).text();
  }

  async json(): Promise<unknown> {
    return JSON.parse(await this.text());
  }

  async formData(): Promise<FormData> {
    const blob = await this.blob();
    if (blob.type.startsWith("multipart/form-data")) missing("multipart/form-data");
    if (!blob.type.startsWith(FORM_TYPE)) throw new TypeError(`A form has the type ${FORM_TYPE}`);
    const form = new FormData();
    for (const [name, value] of new (library("url").URLSearchParams)(await blob.text())) {
      form.append(name, value);
    }
    return form;
  }

  protected copyOfBody(): Bytes | null {
    if (this.bodyUsed) throw new TypeError("The body was read already");
    const [own, copy] = this.#body?.tee() ?? [null, null];
    this.#body = own;
    return copy;
  }
}

interface ResponseInit {
  readonly status?: number;
  readonly statusText?: string;
  readonly headers?: object;
}

export class Response extends Message {
  readonly status: number;
  readonly statusText: string;
  readonly type: string = "default";
  readonly url = "";
  readonly redirected = false;

  constructor(body?: unknown, init?: ResponseInit) {
    super(body, init?.headers);
    this.status = Math.trunc(init?.status ?? 200);
    this.statusText = `${init?.statusText ?? ""}`;
    if (!(this.status >= 200 && this.status <= 599)) {
      throw new RangeError(`The status ${this.status} is not from 200 to 599`);
    }
    if (this.body && [204, 205, 304].includes(this.status)) {
      throw new TypeError(`The status ${this.status} has no body`);
    }
  }

  static json(value: unknown, init?: ResponseInit): Response {
    const text = JSON.stringify(value);
    if (text === undefined) throw new TypeError("The value has no form in JSON");
    return new Response(new Blob([text], { type: "application/json" }), init);
  }

  static redirect(url: string, status = 302): Response {
    if (![301, 302, 303, 307, 308].includes(status)) {
      throw new RangeError(`The status ${status} is no redirection`);
    }
    return new Response(null, { status, headers: { location: new (library("url").URL)(url) } });
  }

  static error(): Response {
    return Object.assign(new Response(), { type: "error", status: 0 });
  }

  get ok(): boolean {
    return this.status >= 200 && this.status < 300;
  }

  clone(): Response {
    return new Response(this.copyOfBody(), this);
  }
}

export class Request extends Message {
  readonly url: string;
  readonly method: string;

  constructor(input: Request | string, init?: object) {
    const option = (name: string) =>
      Object(init)[name] ?? (input instanceof Request ? Reflect.get(input, name) : undefined);
    super(option("body"), option("headers"));
    this.url = input instanceof Request ? input.url : new (library("url").URL)(input).href;
    this.method = `${option("method") ?? "GET"}`.replace(
      /^(delete|get|head|options|post|put)$/i,
      (name) => name.toUpperCase(),
    );
    if (this.body && /^(GET|HEAD)$/.test(this.method)) {
      throw new TypeError(`The method ${this.method} has no body`);
    }
    for (const [name, usual] of Object.entries({ ...REQUEST_DEFAULTS, signal: AbortSignal.any([]) })) {
      Reflect.set(this, name, option(name) ?? usual);
    }
  }

  clone(): Request {
    return new Request(this, { body: this.copyOfBody() });
  }
}
