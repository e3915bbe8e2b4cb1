/** Shows a form for each operation of the OpenAPI document. All that it shows is added as text. */
const SHOWN_LENGTH_MAX = 100_000;

const { paths, components, servers } = await (await fetch(new URL("openapi.json", import.meta.url))).json();
const operations = Object.entries(paths).flatMap(([path, methods]) =>
  Object.entries(methods).map(([method, operation]) => ({
    parameters: [],
    ...operation,
    path,
    method: method.toUpperCase(),
  }))
);
for (const tag of new Set(operations.map(({ tags }) => tags[0]))) {
  const tagged = operations.filter(({ tags }) => tags[0] === tag);
  document.querySelector("main").append(element("h2", {}, tag), ...tagged.map(section));
}

function section(operation) {
  const { method, path, summary = "", description = "", parameters, requestBody, responses } = operation;
  const [type, { schema } = {}] = Object.entries(requestBody?.content ?? {})[0] ?? [];
  const command = element("pre");
  const output = element("pre", { role: "status" });
  const form = element(
    "form",
    {},
    description,
    ...parameters.map(field),
    type ? bodyField(type, schema) : "",
    element("button", {}, "Send"),
    command,
    output,
    element(
      "details",
      {},
      element("summary", {}, "Schemas"),
      element("pre", {}, pretty({ requestBody, responses })),
    ),
  );
  let sending;
  form.onsubmit = (event) => {
    event.preventDefault();
    sending?.abort();
    const { signal } = sending = new AbortController();
    const request = requestOf(operation, type, new FormData(form));
    command.textContent = curl(request);
    send({ ...request, signal }, output).catch((error) =>
      signal.aborted || output.append(`\n${error.message}`)
    );
  };
  const title = element(
    "summary",
    {},
    element("b", {}, method),
    element("code", {}, path),
    " ",
    element("small", {}, summary),
  );
  // Closing it ends a stream of events.
  return element("details", { id: operation.operationId, ontoggle: () => sending?.abort() }, title, form);
}

function field({ name, required = false, description, schema }) {
  const input = element("input", {
    name,
    required,
    value: required ? schema.example ?? "" : "",
    placeholder: schema.default ?? schema.type ?? "",
  });
  return element("label", {}, name, element("small", {}, description ?? ""), input);
}

function bodyField(type, schema) {
  const value = type === "application/json" ? pretty(sample(schema)) : "";
  return element(
    "label",
    {},
    "Body",
    element("small", {}, type),
    element("textarea", { name: "body", rows: 5, value }),
  );
}

function requestOf({ method, path, parameters }, type, values) {
  const query = new URLSearchParams();
  const headers = type ? { "Content-Type": type } : {};
  for (const { name, in: place } of parameters) {
    const value = values.get(name);
    if (value === "") continue;
    if (place === "path") path = path.replace(`{${name}}`, encodeURIComponent(value));
    else if (place === "query") query.set(name, value);
    else headers[name] = value;
  }
  return {
    url: `${location.origin}${servers[0].url.replace(/\/$/, "")}${path}${query.size > 0 ? "?" : ""}${query}`,
    method,
    headers,
    body: values.get("body"),
  };
}

async function send({ url, headers, ...init }, output) {
  const token = document.querySelector("#token").value.trim();
  output.textContent = "…";
  const response = await fetch(url, {
    ...init,
    cache: "no-store",
    headers: { ...headers, ...token && { Authorization: `Bearer ${token}` } },
  });
  const shown = [...response.headers].filter(([name]) =>
    /^(etag|location|upload-|content-(type|range))/.test(name)
  );
  const head = [`${response.status} ${response.statusText}`, ...shown.map((pair) => pair.join(": ")), "\n"]
    .join("\n");
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let text = "";
  while (text.length <= SHOWN_LENGTH_MAX) {
    output.textContent = head + text;
    const piece = await reader?.read();
    if (!piece || piece.done) {
      const isJson = text && response.headers.get("content-type")?.startsWith("application/json");
      if (isJson) output.textContent = head + JSON.stringify(JSON.parse(text), null, 2);
      return;
    }
    text += piece.value;
  }
  output.textContent = `${head}${text.slice(0, SHOWN_LENGTH_MAX)}\n(The rest is not shown.)`;
  await reader.cancel();
}

function curl({ url, method, headers, body }) {
  const quoted = (text) => `'${text.replaceAll("'", "'\\''")}'`;
  return [
    `curl --oauth2-bearer "$TOKEN" ${method === "HEAD" ? "-I" : `-X ${method}`}`,
    ...Object.entries(headers).map((pair) => `-H ${quoted(pair.join(": "))}`),
    ...body === null ? [] : [`--data-raw ${quoted(body)}`],
    quoted(url),
  ].join(" ");
}

/** A value with the required fields of a schema. */
function sample(schema) {
  const { example, type, properties, required = [], enum: choices } = resolved(schema);
  if (type === "object") return Object.fromEntries(required.map((name) => [name, sample(properties[name])]));
  return example ?? choices?.[0] ?? { array: [], boolean: false, integer: 0, number: 0 }[type] ?? "";
}

function resolved(value) {
  return value?.$ref ? components.schemas[value.$ref.split("/").pop()] : value;
}

function pretty(value) {
  return JSON.stringify(value, (_, part) => resolved(part), 2);
}

function element(tag, properties = {}, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}
