- name: paragraphs, emphasis and a heading with an id
  input: "# One Two\n\nSome *text* & more.\n"
  output: "<h1 id=\"one-two\">One Two</h1>\n<p>Some <em>text</em> &amp; more.</p>\n"
- name: GitHub's table, task list, strikethrough and bare link
  input: "| a | b |\n|---|:-:|\n| 1 | 2 |\n\n- [x] ~~done~~ https://example.org\n"
  outputFile: testdata/github.html
- name: an empty input
  input: ""
  output: ""
- name: scripts do not pass
  input: "<script>alert(1)</script>\n\n[x](javascript:alert(1))\n"
  output: "\n<p><a href=\"\">x</a></p>\n"
- name: HTML passes where the text is trusted
  with: { unsafe: true }
  input: "<b>x</b>\n"
  output: "<p><b>x</b></p>\n"
- name: a whole page
  with: { title: "A & B" }
  input: "x\n"
  output: "<!DOCTYPE html>\n<html>\n<head>\n<meta charset=\"utf-8\">\n<title>A &amp; B</title>\n</head>\n<body>\n<p>x</p>\n</body>\n</html>\n"
- name: what is not UTF-8, and NUL, are replaced
  with: { encoding: utf-8 }
  inputBase64: Yf9iAGMK
  output: "<p>a\uFFFDb\uFFFDc</p>\n"
- name: a flag that is neither true nor false is refused
  with: { unsafe: perhaps }
  input: ""
  fails: true
  message: true or false
- name: front matter is left out
  input: "---\ntitle: Trip\ntags: [sea]\n---\n\n# Plan\n"
  output: |
    <h1 id="plan">Plan</h1>
- name: front matter from Windows
  inputBase64: //4tAC0ALQANAAoAdABhAGcAcwA6AA0ACgAtACAAcwBlAGEADQAKAC4ALgAuACAADQAKACMAIABQAGwAYQBuAA0ACgA=
  output: |
    <h1 id="plan">Plan</h1>
- name: front matter in TOML
  input: "+++\ntitle = \"Trip\"\n+++\n# Plan"
  output: |
    <h1 id="plan">Plan</h1>
- name: prose between two rules stays
  input: "---\nNote: one\n\nAnd two.\n\n---\n"
  output: |
    <hr>
    <p>Note: one</p>
    <p>And two.</p>
    <hr>
- name: headings in any script have the ids of GitHub
  input: "# Привет, мир\n# 日本語\n# 日本語\n# [Größe](x) a_b\n"
  output: |
    <h1 id="привет-мир">Привет, мир</h1>
    <h1 id="日本語">日本語</h1>
    <h1 id="日本語-1">日本語</h1>
    <h1 id="größe-a_b"><a href="x">Größe</a> a_b</h1>
- name: a bare link with letters beyond ASCII
  input: "See https://example.org/wiki/Köln now\n"
  output: |
    <p>See <a href="https://example.org/wiki/K%C3%B6ln">https://example.org/wiki/Köln</a> now</p>
- name: a bare link ends at the punctuation of any language
  input: "见**https://a.example**、https://b.example。好\n„https://c.example“\n"
  output: |
    <p>见<strong><a href="https://a.example">https://a.example</a></strong>、<a href="https://b.example">https://b.example</a>。好
    „<a href="https://c.example">https://c.example</a>“</p>
- name: half a mail address is no link
  input: "jörg@example.org, jo@example.org\n"
  output: |
    <p>jörg@example.org, <a href="mailto:jo@example.org">jo@example.org</a></p>
- name: a footnote
  input: "Tides vary.[^1]\n\n[^1]: https://example.org/tides\n"
  output: |
    <p>Tides vary.<sup class="footnote-ref"><a href="#fn-1" id="fnref-1" data-footnote-ref>1</a></sup></p>
    <section class="footnotes" data-footnotes>
    <ol>
    <li id="fn-1">
    <p><a href="https://example.org/tides">https://example.org/tides</a> <a href="#fnref-1" class="footnote-backref" data-footnote-backref data-footnote-backref-idx="1" aria-label="Back to reference 1">↩</a></p>
    </li>
    </ol>
    </section>
- name: windows-1252, with CR as the end of a line
  inputBase64: IyBQbGFuDUv2bG4ggA0=
  output: |
    <h1 id="plan">Plan</h1>
    <p>Köln €</p>
  message: "windows-1252"
- name: a dash ends a bare link
  input: "https://a.example/x—or not\n"
  output: |
    <p><a href="https://a.example/x">https://a.example/x</a>—or not</p>
- name: tables, details and pictures stay, without handlers and styles
  input: "<details open onclick=\"x()\"><summary>More</summary>\n\n*a* <kbd>K</kbd> <img src=a.png width=9 style=\"top:0\" onerror=x()>\n\n</details>\n\n<table><tr><td colspan=2 class=c>1</table>\n"
  output: "<details open=\"\"><summary>More</summary>\n<p><em>a</em> <kbd>K</kbd> <img src=\"a.png\" width=\"9\"></p>\n</details>\n<table><tbody><tr><td colspan=\"2\">1</td></tr></tbody></table>\n"
  quiet: true
- name: a tag in a sentence does not swallow the rest
  input: "Use <title> or <script>.\n\nEnd\n"
  output: "<p>Use &lt;title&gt; or &lt;script&gt;.</p>\n<p>End</p>\n"
- name: a Markdown link opens no scheme for scripts
  input: "[a](tel:1) [b](javascript:x) ![c](data:image/png;base64,AA) <a href=\" java&#9;script:x\">d</a> <a href=\" data:text/html,x\">e</a>\n"
  output: "<p><a href=\"tel:1\">a</a> <a href=\"\">b</a> <img src=\"data:image/png;base64,AA\" alt=\"c\"> <a>d</a> <a>e</a></p>\n"
- name: the renderer's own markup passes the sanitiser
  input: "# T<br>\n\n- [x] a[^1]\n\n```js\nb\n```\n\n|c|\n|-:|\n\n[^1]: d\n"
  output: "<h1 id=\"t\">T<br></h1>\n<ul>\n<li><input checked=\"\" disabled=\"\" type=\"checkbox\"> a<sup class=\"footnote-ref\"><a href=\"#fn-1\" id=\"fnref-1\" data-footnote-ref=\"\">1</a></sup></li>\n</ul>\n<pre><code class=\"language-js\">b\n</code></pre>\n<table>\n<thead>\n<tr>\n<th style=\"text-align:right\">c</th>\n</tr>\n</thead>\n</table>\n<section class=\"footnotes\" data-footnotes=\"\">\n<ol>\n<li id=\"fn-1\">\n<p>d <a href=\"#fnref-1\" class=\"footnote-backref\" data-footnote-backref=\"\" data-footnote-backref-idx=\"1\" aria-label=\"Back to reference 1\">↩</a></p>\n</li>\n</ol>\n</section>\n"
- name: a comment is left out
  input: "<!-- more -->\n"
  output: "<!-- raw HTML omitted -->\n"
  quiet: true
- name: HTML is left out on request
  with: { strip: true }
  input: "<img src=a.png>\n"
  output: "<!-- raw HTML omitted -->\n"
  quiet: true
