import { document, files, folder } from "lux9";

let texts: string[] = [];
let state = "running";
const notes = new Map<string, string>();
const note = (name: string) =>
  document({ read: () => notes.get(name)!, write: (text) => notes.set(name, text) });

export default files({
  fixed: "fixed text\n",
  computed: () => "computed text\n",
  inbox: { isListed: false, write: (text) => texts.push(text) },
  received: {
    isListed: false,
    read() {
      const json = JSON.stringify(texts);
      texts = [];
      return json;
    },
  },
  state: { read: () => state, write: (text) => state = text },
  notes: folder(() => Object.fromEntries(notes.keys().map((name) => [name, note(name)])), {
    create: note,
    remove: (name) => notes.delete(name),
  }),
  jobs: folder(() => ({ build: { state } })),
});
