import { createRoute, z } from "@hono/zod-openapi";
import { NineError } from "../../../os/mod.ts";
import { SETUP_MINUTES } from "../../access/mod.ts";
import type { Caller, FaceNode } from "../../http/mod.ts";
import {
  KEY_END_LENGTH,
  MachineFolders,
  MachinePath,
  type Setup,
  SetupForm,
  SetupJob,
} from "../../setup/mod.ts";
import { type Api, json, jsonBody } from "../schemas.ts";

const tags = ["setup"];
const NEEDS_RIGHT = `Only for the sign-in of lux9 open, in the ${SETUP_MINUTES} minutes after that command.`;
const body = jsonBody(z.strictObject({ form: SetupForm }).openapi("SetupRequest"));
const params = z.object({ id: z.string().max(64) });

const Status = z.object({
  secondsLeft: z.int().describe("How long this sign-in may still set up the node"),
  openCommand: z.string().describe("Gives a new sign-in that right"),
  usualNodeName: z.string().optional(),
  jobs: z.array(SetupJob),
}).openapi("SetupStatus");

const Answer = z.strictObject({
  yes: z.boolean().optional(),
  keyEnd: z.string().max(200).optional().describe(`The last ${KEY_END_LENGTH} letters and digits of the key`),
}).openapi("SetupAnswer");

const STATUS = createRoute({
  method: "get",
  path: "/api/v1/setup",
  operationId: "setupStatus",
  tags,
  summary: "Say whether this sign-in may set up the node, and list the set-up jobs",
  responses: { 200: json(Status, "Without the right: only this sign-in's jobs, and no keys") },
});

const COMMAND = createRoute({
  method: "post",
  path: "/api/v1/setup/command",
  operationId: "setupCommand",
  tags,
  summary: "Turn a form into a command, without running it",
  request: { body },
  responses: { 200: json(z.object({ command: z.string() }).openapi("SetupCommand"), "For a POSIX shell") },
});

const FOLDERS = createRoute({
  method: "get",
  path: "/api/v1/setup/folders",
  operationId: "listMachineFolders",
  tags,
  summary: "List folders of the node's machine",
  description: NEEDS_RIGHT,
  request: { query: z.object({ path: MachinePath }) },
  responses: { 200: json(MachineFolders, "Files are left out") },
});

const START = createRoute({
  method: "post",
  path: "/api/v1/setup/jobs",
  operationId: "startSetupJob",
  tags,
  summary: "Add, back up, share or accept a folder, or create or join a mesh",
  description: NEEDS_RIGHT,
  request: { body },
  responses: { 202: json(SetupJob, "It has started") },
});

const ANSWER = createRoute({
  method: "post",
  path: "/api/v1/setup/jobs/{id}",
  operationId: "answerSetupJob",
  tags,
  summary: "Answer a job's question, or confirm that its key is saved",
  description: NEEDS_RIGHT,
  request: { params, body: jsonBody(Answer) },
  responses: { 202: json(SetupJob, "It goes on") },
});

const DISMISS = createRoute({
  method: "delete",
  path: "/api/v1/setup/jobs/{id}",
  operationId: "dismissSetupJob",
  tags,
  summary: "Stop waiting for a running job, or forget any other",
  request: { params },
  responses: { 204: { description: "The node keeps all that the job has set up" } },
});

export function setupRoutes(api: Api, node: FaceNode): void {
  const leftMs = ({ isOwner, token }: Caller) => isOwner ? node.setupRights.leftMs(token) : 0;

  function setupFor(caller: Caller): Promise<Setup> {
    if (leftMs(caller) > 0) return node.setup();
    throw new NineError(
      "EACCES",
      `Setting up needs a sign-in from the last ${SETUP_MINUTES} minutes by lux9 open: run that command on the node's machine`,
    );
  }

  /** A first copy can take hours, so its sign-in can follow it after the right has ended. */
  async function jobsOf(caller: Caller): Promise<SetupJob[]> {
    const setup = await node.setup();
    if (leftMs(caller) > 0) return setup.jobs();
    return setup.jobs(caller.token.hash).map((job) => ({ ...job, key: undefined, question: undefined }));
  }

  api.openapi(STATUS, async (c) => {
    const { caller } = c.env;
    const setup = await node.setup();
    return c.json({
      secondsLeft: Math.ceil(leftMs(caller) / 1000),
      openCommand: setup.commandFor(undefined, { namesHome: caller.isOwner }),
      usualNodeName: caller.isOwner ? setup.usualNodeName : undefined,
      jobs: await jobsOf(caller),
    }, 200);
  });
  api.openapi(COMMAND, async (c) => {
    const setup = await node.setup();
    return c.json({
      command: setup.commandFor(c.req.valid("json").form, { namesHome: c.env.caller.isOwner }),
    }, 200);
  });
  api.openapi(FOLDERS, async (c) => {
    const setup = await setupFor(c.env.caller);
    return c.json(await setup.foldersIn(c.req.valid("query").path), 200);
  });
  api.openapi(START, async (c) => {
    const setup = await setupFor(c.env.caller);
    return c.json(setup.start(c.req.valid("json").form, c.env.caller.token.hash), 202);
  });
  api.openapi(ANSWER, async (c) => {
    const setup = await setupFor(c.env.caller);
    return c.json(setup.answer(c.req.valid("param").id, c.req.valid("json")), 202);
  });
  api.openapi(DISMISS, async (c) => {
    const { id } = c.req.valid("param");
    const isVisible = (await jobsOf(c.env.caller)).some((job) => job.id === id);
    const setup = await (isVisible ? node.setup() : setupFor(c.env.caller));
    setup.dismiss(id);
    return c.body(null, 204);
  });
}
