import { z } from "zod";
import { describeIntents, type Model } from "../../faces/ask/mod.ts";
import { throughProxy, webFetch } from "../../lib/io/http_client.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { readAtMost } from "../../lib/io/read_at_most.ts";

/** The score for the model's first, second and third choice. A verb with its object still outweighs a small model's guess. */
const BONUSES = [3, 1.5, 0.75];
const ANSWER_MS_MAX = 120_000;
const ANSWER_BYTES_MAX = 100_000;
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;

const Completion = z.object({
  choices: z.array(z.object({ message: z.object({ content: z.string() }) })).min(1),
});

/** Has a language model behind an OpenAI-compatible server of this machine choose among the intents. It sees only the request. */
export function endpointModel(endpoint: string, model: string): Model {
  const base = URL.parse(endpoint);
  if (!base || !/^https?:$/.test(base.protocol) || !LOOPBACK.test(base.hostname)) {
    throw new Exit(
      "usage",
      `The endpoint ${endpoint} is not a URL on this machine, such as http://127.0.0.1:8080/v1`,
    );
  }
  const url = `${base.origin}${base.pathname.replace(/\/$/, "") || "/v1"}/chat/completions`;
  const intents = describeIntents();
  const Picked = z.object({ commands: z.array(z.enum(intents.map(({ name }) => name))).max(BONUSES.length) });
  const instruction =
    "Choose up to three commands of Lux9, a file server, that do what the user asks, the best first. " +
    `Choose none if none does. Answer as {"commands": [...]}.\n${
      intents.map(({ name, says }) => `${name}: ${says}`).join("\n")
    }`;
  return async (request) => {
    try {
      const response = await webFetch(url, {
        method: "POST",
        redirect: "error",
        signal: AbortSignal.timeout(ANSWER_MS_MAX),
        headers: { "Content-Type": "application/json" },
        body: JSON.stringify({
          model,
          temperature: 0,
          max_tokens: 200,
          messages: [{ role: "system", content: instruction }, { role: "user", content: request }],
          response_format: {
            type: "json_schema",
            json_schema: { name: "commands", strict: true, schema: z.toJSONSchema(Picked) },
          },
        }),
      });
      const text = await textOf(response);
      if (!response.ok) throw new Error(`it answered ${response.status} ${text.slice(0, 200)}`);
      const { commands } = Picked.parse(
        JSON.parse(Completion.parse(JSON.parse(text)).choices[0].message.content),
      );
      return new Map(commands.map((name) => [name, BONUSES[commands.indexOf(name)]]));
    } catch (thrown) {
      const isMalformed = thrown instanceof z.ZodError || thrown instanceof SyntaxError;
      const reason = isMalformed
        ? "its answer does not fit the schema"
        : reasonOf(thrown) + await throughProxy(url);
      throw new NineError("EIO", `${url} chose no command: ${reason}`);
    }
  };
}

async function textOf({ body }: Response): Promise<string> {
  const bytes = await readAtMost(body, ANSWER_BYTES_MAX);
  if (!bytes) throw new Error(`its answer has more than ${ANSWER_BYTES_MAX} bytes`);
  return new TextDecoder().decode(bytes);
}
