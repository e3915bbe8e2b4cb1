// deno-lint-ignore-file no-explicit-any
import * as Automerge from "@automerge/automerge";
import { decode, encode } from "cborg";
import { O, type Tree } from "../../9p/mod.ts";
import { Serial } from "../../lib/async/serial.ts";
import { type Control, frameOf, SyncFrames } from "../../lib/io/sync_frames.ts";

export async function idOf(tree: Tree, name: string): Promise<string> {
  return /automerge:(\w+)/.exec(await tree.readText(`/docs/edit/${name}`))![1];
}

/** An application with one document. Unlike automerge-repo, it shows errors and close codes. tests/docs/list_test.ts has the real one. */
export class Client {
  doc: any = Automerge.init();
  readonly errors: string[] = [];
  isUnavailable = false;
  storageId: string | undefined;
  closeCode: number | undefined;
  socket: WebSocket | undefined;
  #state = Automerge.initSyncState();
  #send: ((bytes: Uint8Array) => void) | undefined;

  constructor(readonly id: string) {}

  get isConnected(): boolean {
    return this.#send !== undefined;
  }

  /** Whether the server has said that it has this client's version. */
  get isInSync(): boolean {
    return this.isConnected && `${this.#state.theirHeads}` === `${Automerge.getHeads(this.doc)}`;
  }

  /** Automerge sends no more changes once the server has said that it takes none. */
  get isReadOnly(): boolean {
    return this.#state.peerReadOnly;
  }

  change(edit: (doc: any) => unknown): void {
    this.doc = Automerge.change(this.doc, edit);
    this.sync();
  }

  sync(): void {
    const [state, data] = Automerge.generateSyncMessage(this.doc, this.#state);
    const type = Automerge.getHeads(this.doc).length > 0 ? "sync" : "request";
    this.#state = state;
    if (data) this.#send?.(encode({ type, documentId: this.id, data }));
  }

  connect(url: string, client?: Deno.HttpClient): this {
    const socket = this.socket = new WebSocket(url, { client });
    socket.binaryType = "arraybuffer";
    socket.onopen = () => this.#join((bytes) => socket.send(bytes.slice()));
    socket.onmessage = ({ data }) => this.#take(new Uint8Array(data));
    socket.onclose = ({ code }) => {
      this.closeCode = code;
      this.#send = undefined;
    };
    return this;
  }

  /** For a node in another network namespace: takes the place of the WebSocket route too. Resolves at the connection's end. */
  async connectByTree(tree: Tree): Promise<void> {
    const opening = tree.open("/docs/.sync", O.RDWR);
    const writes = new Serial();
    const pass = (body: Uint8Array | Control) =>
      writes.run(async () => (await opening).write(0, frameOf(body))).catch(() => {});
    pass({ kind: "link", canWrite: true });
    this.#join(pass);
    const frames = new SyncFrames();
    for (
      let piece;
      (piece = await opening.then((stream) => stream.readBytes(0, 32_768)).catch(() => undefined))?.length;
    ) {
      for (const frame of frames.take(piece)) {
        if (frame instanceof Uint8Array) this.#take(frame);
        else pass({ kind: "answer", right: "write" });
      }
    }
    this.#send = undefined;
  }

  [Symbol.dispose](): void {
    this.socket?.close();
  }

  #join(send: (bytes: Uint8Array) => void): void {
    this.#state = Automerge.initSyncState();
    (this.#send = send)(
      encode({ type: "join", senderId: crypto.randomUUID(), supportedProtocolVersions: ["1"] }),
    );
    this.sync();
  }

  #take(bytes: Uint8Array): void {
    const { type, documentId, data, message, peerMetadata } = decode(bytes);
    if (type === "peer") this.storageId = peerMetadata.storageId;
    if (type === "error") this.errors.push(message);
    if (type === "doc-unavailable" && documentId === this.id) this.isUnavailable = true;
    if (type !== "sync") return;
    [this.doc, this.#state] = Automerge.receiveSyncMessage(this.doc, this.#state, data);
    this.sync();
  }
}
