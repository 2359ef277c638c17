// Renders a night report. `printer.py` builds the input.
#import "/core/gateways/text.typ": fitted, with-fonts
#let data = json(bytes(sys.inputs.data))
#set document(title: data.title, author: sys.inputs.author)
#show: with-fonts.with(data.language)
#set text(size: 8.5pt)
#set page(paper: "a4", margin: 15mm, numbering: "1 / 1")
#let muted(value) = text(size: 7.5pt, fill: rgb("#5b5670"), value)
// Wraps long text, which would otherwise leave no room for the first column.
#let at-most(width, body) = context block(width: calc.min(measure(body).width + 0.1pt, width), body)
#let column-title(title) = context {
  let word-widths = title.split(" ").map(word => measure(muted(word)).width + 0.1pt)
  at-most(calc.max(14mm, ..word-widths), muted(title))
}
#show heading.where(level: 1): set text(size: 20pt)
#show heading.where(level: 2): set text(size: 11pt)
#show heading.where(level: 2): set block(above: 7mm, below: 2mm)
#heading(data.title)
#v(4mm)
#grid(
  columns: (2fr, 1fr, 1fr),
  gutter: 6mm,
  ..data.facts.map(((name, value)) => stack(spacing: 2mm, muted(name), strong(fitted(value)))),
)
// Only a long table may continue on the next page.
#for section in data.sections {
  heading(level: 2, section.title)
  let cells(row) = (fitted(row.first()), ..row.slice(1).map(at-most.with(28mm)))
  block(breakable: section.rows.len() > 12, table(
    columns: (1fr, ..section.columns.slice(1).map(_ => auto)),
    align: (x, y) => if x == 0 or section.is_text.at(x) { start } else { end },
    inset: 1.6mm,
    stroke: (_, _) => (bottom: 0.4pt + rgb("#c9c5d8")),
    table.header(..section.columns.slice(0, 1).map(muted), ..section.columns.slice(1).map(column-title)),
    ..section.rows.map(cells).flatten(),
    ..section.total.map(strong),
  ))
}
#v(6mm)
#muted(data.note)
