// An ordinary automerge-repo application. The page's address has the link and the document: #link=ws://…&document=automerge:…
import { Repo } from "@automerge/automerge-repo";
import { WebSocketClientAdapter } from "@automerge/automerge-repo-network-websocket";

const given = new URLSearchParams(location.hash.slice(1));
const adapter = new WebSocketClientAdapter(given.get("link"));
const repo = new Repo({ network: [adapter] });
// After a second without a connection, `find` would call the document unavailable.
await new Promise((resolve) => adapter.once("peer-candidate", resolve));
const list = await repo.find(given.get("document"));

function row({ title, done }, index) {
  const box = Object.assign(document.createElement("input"), { type: "checkbox", checked: done });
  box.onchange = () => list.change(({ items }) => items[index].done = box.checked);
  const item = document.createElement("li");
  item.appendChild(document.createElement("label")).append(box, title);
  return item;
}

function show() {
  document.querySelector("ul").replaceChildren(...list.doc().items.map(row));
}

const [form] = document.forms;
form.onsubmit = (event) => {
  event.preventDefault();
  list.change(({ items }) => items.push({ title: form.elements[0].value, done: false }));
  form.reset();
};
list.on("change", show);
show();
