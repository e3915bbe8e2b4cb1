/** Turns the operations of the OpenAPI document into methods of JSON-RPC. Pure. */
import { NineError } from "../../../os/mod.ts";

interface Schema {
  readonly $ref?: string;
  readonly type?: string;
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
}

type Content = Readonly<Record<string, { readonly schema: Schema }>>;

interface Operation {
  readonly operationId: string;
  readonly summary?: string;
  readonly tags?: readonly string[];
  readonly parameters?: readonly Parameter[];
  readonly requestBody?: { readonly content: Content };
  readonly responses: Readonly<Record<string, { readonly content?: Content }>>;
}

/** The parts of an OpenAPI document that are used here. */
export interface ApiDocument {
  readonly info: object;
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

interface Parameter {
  readonly name: string;
  /** `json` is a field of a JSON body. `bytes` is the whole body. */
  readonly in: "path" | "query" | "header" | "json" | "bytes";
  readonly required?: boolean;
  readonly schema: Schema;
}

export interface Method {
  readonly name: string;
  readonly summary?: string;
  readonly verb: string;
  /** With `{name}` for each parameter in it. */
  readonly path: string;
  readonly parameters: readonly Parameter[];
  readonly takesJson: boolean;
  readonly givesBytes: boolean;
  readonly result: Schema;
}

const JSON_TYPE = "application/json";
/** Cookies and tus have a meaning only in HTTP. */
const HTTP_ONLY = ["session", "uploads", "rpc"];
const text = (description: string): Schema => ({ type: "string", description });
const BYTES_IN: readonly Parameter[] = [
  { name: "text", in: "bytes", schema: text("The contents, as UTF-8") },
  { name: "base64", in: "bytes", schema: text("The contents, in place of text") },
];
const BYTES_OUT: Schema = {
  type: "object",
  properties: { base64: text("The bytes"), type: text("Their media type"), etag: text("The file's version") },
  required: ["base64"],
};

/** A method has its operation's id as its name. Its parameters are those of the path, query, headers and body, side by side. */
export function methodsOf({ paths, components }: ApiDocument): Method[] {
  return Object.entries(paths).flatMap(([path, operations]) =>
    Object.entries(operations).filter(([, { tags = [] }]) => !tags.some((tag) => HTTP_ONLY.includes(tag)))
      .map(([verb, { operationId, summary, parameters = [], requestBody, responses }]) => {
        const body = requestBody?.content[JSON_TYPE]?.schema;
        const { properties = {}, required = [] } = body?.$ref
          ? components.schemas[body.$ref.split("/").at(-1)!]
          : body ?? {};
        const fields = Object.entries(properties).map(([name, schema]): Parameter => (
          { name, in: "json", required: required.includes(name), schema }
        ));
        const answer = Object.entries(responses).find(([status]) => status.startsWith("2"))?.[1].content;
        const givesBytes = answer !== undefined && !answer[JSON_TYPE] && !answer["text/event-stream"];
        return {
          name: operationId,
          summary,
          verb: verb.toUpperCase(),
          path,
          givesBytes,
          parameters: [...parameters, ...requestBody && !body ? BYTES_IN : fields],
          takesJson: body !== undefined,
          result: givesBytes ? BYTES_OUT : answer?.[JSON_TYPE]?.schema ?? { type: "null" },
        };
      })
  );
}

/** The request that a call stands for. The route checks the values, with its own schemas. */
export function requestOf(
  { name, verb, path, parameters, takesJson }: Method,
  params: Readonly<Record<string, unknown>>,
  origin: string,
  signal: AbortSignal,
): Request {
  const unknown = Object.keys(params).find((key) => !parameters.some(({ name }) => name === key));
  if (unknown !== undefined) {
    const known = parameters.map(({ name }) => name).join(", ") || "no parameters";
    throw new NineError("EINVAL", `${name} takes ${known}, not ${JSON.stringify(unknown.slice(0, 100))}`);
  }
  const query = new URLSearchParams();
  const headers = new Headers();
  const fields: Record<string, unknown> = {};
  let body: BodyInit | undefined;
  for (const { name, in: place, required } of parameters) {
    const value = params[name];
    if (value === undefined && required) throw new NineError("EINVAL", `${name}: it is missing`);
    if (value === undefined) continue;
    try {
      if (place === "json") fields[name] = value;
      else if (typeof value === "object") throw new TypeError("A list, an object or null");
      else if (place === "query") query.set(name, `${value}`);
      else if (place === "header") headers.set(name, `${value}`);
      else if (place === "path") path = path.replace(`{${name}}`, segmentOf(`${value}`));
      else if (body !== undefined) throw new TypeError("Both text and base64");
      else body = name === "text" ? new TextEncoder().encode(`${value}`) : Uint8Array.fromBase64(`${value}`);
    } catch {
      throw new NineError("EINVAL", `${name}: this value is not valid here`);
    }
  }
  // A misspelled call must not empty a file.
  if (body === undefined && parameters.includes(BYTES_IN[0])) {
    throw new NineError("EINVAL", "Give text or base64");
  }
  if (takesJson) headers.set("content-type", JSON_TYPE);
  return new Request(`${origin}${path}?${query}`, {
    method: verb,
    headers,
    signal,
    body: takesJson ? JSON.stringify(fields) : body,
  });
}

/** The answer to `rpc.discover`, by OpenRPC 1.3. */
export function openRpcOf({ info, components }: ApiDocument, methods: readonly Method[]): object {
  return {
    openrpc: "1.3.2",
    info,
    methods: methods.map(({ name, summary, parameters, result }) => ({
      name,
      summary,
      paramStructure: "by-name",
      // The specification wants the required ones first.
      params: parameters.map(({ name, required = false, schema }) => ({ name, required, schema }))
        .sort((a, b) => Number(b.required) - Number(a.required)),
      result: { name: "result", schema: result },
    })),
    components: { schemas: components.schemas },
  };
}

/** A URL would drop these names, and lead to another route. */
function segmentOf(value: string): string {
  if (/^\.{0,2}$/.test(value)) throw new TypeError("No name");
  return encodeURIComponent(value);
}
