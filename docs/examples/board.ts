/** A notice board: write a line to `post`, find it in `notes/`, and wait for the next one by reading `news`. */
import { EventEmitter, on } from "node:events";
import { type Context, files, type FileServer, folder } from "lux9";

export default function board({ stateFolder }: Context): FileServer {
  const posts = new EventEmitter();
  const names = () => [...Deno.readDirSync(stateFolder)].map(({ name }) => name);
  const note = (name: string) => () => Deno.readTextFile(`${stateFolder}/${name}`);
  return files({
    post: {
      write(text, { user }) {
        const line = `${user.name}: ${text.trim()}\n`;
        Deno.writeTextFileSync(`${stateFolder}/${names().length + 1}`, line);
        posts.emit("post", line);
      },
    },
    notes: folder(() => Object.fromEntries(names().map((name) => [name, note(name)]))),
    news: {
      isListed: false,
      async *stream({ signal }) {
        for await (const [line] of on(posts, "post", { signal })) yield line;
      },
    },
  });
}
