import { files, folder } from "lux9";

let texts: string[] = [];
let state = "running";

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
  jobs: folder(() => ({ build: { state } })),
});
