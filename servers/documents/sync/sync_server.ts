import { NineError } from "lux9";
import type { Documents } from "../store/mod.ts";
import { Session } from "./session.ts";

/** Of all connections together, in both directions. */
const BUFFERED_BYTES_MAX = 64 << 20;

/** The connections of automerge-repo clients. */
export class SyncServer {
  readonly sessions = new Set<Session>();

  /** `onNotice` is called when the notices of refused edits have changed. */
  constructor(readonly documents: Documents, readonly onNotice: () => void) {
    documents.changed.subscribe((id) => this.sessions.forEach((session) => session.push(id)));
  }

  connect(): Session {
    const { connections } = this.documents.limits;
    if (this.sessions.size >= connections) {
      throw new NineError(
        "EAGAIN",
        `The server has ${connections} clients, as many as its option connections allows`,
      );
    }
    const session = new Session(this);
    this.sessions.add(session);
    return session;
  }

  /** Whether the route is creating this file only to check a link's right to bring a removed document back. */
  isAskingAbout(name: string): boolean {
    return this.sessions.values().some(({ pipe }) => pipe.askedToCreate === name);
  }

  /** Ends the connection that holds the most. Its client connects again, and goes on where it was. */
  checkMemory(): void {
    const open = [...this.sessions].filter(({ pipe }) => !pipe.hasEnded);
    if (open.reduce((sum, { bufferedBytes }) => sum + bufferedBytes, 0) <= BUFFERED_BYTES_MAX) return;
    open.reduce((a, b) => a.bufferedBytes > b.bufferedBytes ? a : b).end("Too many messages are waiting");
  }

  async close(): Promise<void> {
    for (const session of this.sessions) session.end();
    await Promise.all(this.sessions.values().map(({ idle }) => idle));
  }
}
