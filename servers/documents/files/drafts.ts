import { errnoOf, NineError, reasonOf } from "lux9";
import { ignoreErrnoSync } from "../../../os/mod.ts";

const FILES_MAX = 200;
const BYTES_MAX = 64 << 20;

/** Each user's temporary files, in a folder of the server's state. They are on this node only. */
export class Drafts {
  constructor(readonly folder: string) {}

  users(): string[] {
    return namesIn(this.folder).map(decodeURIComponent);
  }

  names(user: string): string[] {
    return namesIn(this.#pathOf(user, ""));
  }

  stat(user: string, name: string): Deno.FileInfo | undefined {
    return ignoreErrnoSync(["ENOENT", "ENAMETOOLONG"], () => Deno.statSync(this.#pathOf(user, name)));
  }

  read(user: string, name: string): Uint8Array {
    return Deno.readFileSync(this.#pathOf(user, name));
  }

  containing(user: string, text: string): string[] {
    return this.names(user).filter((name) => new TextDecoder().decode(this.read(user, name)).includes(text));
  }

  hasRoom(user: string, size: number): boolean {
    const names = this.names(user);
    return names.length < FILES_MAX &&
      names.reduce((sum, name) => sum + this.stat(user, name)!.size, size) <= BYTES_MAX;
  }

  write(user: string, name: string, bytes: Uint8Array): void {
    try {
      Deno.mkdirSync(this.#pathOf(user, ""), { recursive: true });
      Deno.writeFileSync(this.#pathOf(user, name), bytes);
    } catch (thrown) {
      this.remove(user, name);
      throw new NineError(
        errnoOf(thrown),
        `The server cannot keep ${name}: ${reasonOf(thrown).split(" (os error")[0]}`,
      );
    }
  }

  rename(user: string, from: string, to: string): void {
    Deno.renameSync(this.#pathOf(user, from), this.#pathOf(user, to));
  }

  remove(user: string, name: string): void {
    ignoreErrnoSync(["ENOENT", "ENAMETOOLONG"], () => Deno.removeSync(this.#pathOf(user, name)));
  }

  #pathOf(user: string, name: string): string {
    return `${this.folder}/${encodeURIComponent(user).replaceAll(".", "%2E")}/${name}`;
  }
}

function namesIn(folder: string): string[] {
  return ignoreErrnoSync(["ENOENT"], () => Array.from(Deno.readDirSync(folder), ({ name }) => name).sort()) ??
    [];
}
