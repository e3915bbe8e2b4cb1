import type { Message } from "../wire/messages.ts";
import type { Account, Job } from "./accounts.ts";
import type { Fid } from "./fid.ts";
import type { User } from "./file_server.ts";
import { pathOf, type Request, type RequestSession } from "./request.ts";

/** The fields of messages that hold fids. The first that a message has names the fid that it acts on. */
const FID_FIELDS = ["fid", "dirfd", "olddirfid", "dfid", "newdirfid", "newfid"] as const;
type WithFids = Partial<Record<typeof FID_FIELDS[number], number>>;

/** The fid that a message acts on. Undefined for those that no gate holds: they start or end a session or a request. */
export function fidOf(message: Message): number | undefined {
  const { fid, dirfd, olddirfid, dfid } = message as WithFids;
  return message.kind === "Tattach" ? undefined : fid ?? dirfd ?? olddirfid ?? dfid;
}

/** A session whose requests a gate can delay. */
interface GatedSession extends RequestSession {
  hold(request: Request<this>, job: Job): void;
  start(request: Request<this>, message: Message): void;
}

/** A decoded request on its way through a gate. */
export class GatedRequest implements Job {
  readonly name: string;
  readonly user: User | undefined;
  readonly account: Account | undefined;
  readonly bytes: number;
  #fids: number[] | undefined;

  constructor(
    readonly request: Request<GatedSession>,
    public message: Message,
    readonly size: number,
    readonly fid: Fid | undefined,
  ) {
    this.name = message.kind;
    this.user = fid?.user;
    this.account = fid?.account;
    this.bytes = message.kind === "Twrite"
      ? message.data.byteLength
      : message.kind === "Tread"
      ? message.count
      : 0;
  }

  /** Made on demand: most requests are never held. */
  get fids(): readonly number[] {
    return this.#fids ??= FID_FIELDS.map((field) => (this.message as WithFids)[field]).filter((one) =>
      one !== undefined
    );
  }

  get data(): Uint8Array | undefined {
    return this.message.kind === "Twrite" ? this.message.data : undefined;
  }

  path(): string | undefined {
    const { message, fid, request } = this;
    return fid && pathOf(request.session.server, fid.node, "wname" in message ? message.wname : []);
  }

  keep(): void {
    const { message, request } = this;
    if (message.kind === "Twrite") this.message = { ...message, data: message.data.slice() };
    request.session.hold(request, this);
  }

  start(onEnd: (bytes: number) => void): void {
    const { request } = this;
    request.onDone(() => onEnd(request.bytesMoved));
    request.session.start(request, this.message);
  }
}
