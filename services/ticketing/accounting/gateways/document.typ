// Renders a receipt, credit note or statement. The input is an `AccountingDocument` as JSON.
#import "/core/gateways/text.typ": fitted, with-fonts
#let data = json(bytes(sys.inputs.data))
#set document(title: data.title, author: sys.inputs.author)
#show: with-fonts.with(data.language)
#set text(size: 10pt)
#set page(
  paper: "a4",
  margin: 20mm,
  footer: if data.warning != "" { align(center, text(size: 9pt, fill: rgb("#a3122a"), weight: "bold", data.warning)) },
)
#let muted(value) = text(size: 9pt, fill: rgb("#5b5670"), value)
#show heading: set text(size: 20pt)
#heading(data.title)
#v(6mm)
#grid(
  columns: (1fr, 1fr),
  gutter: 10mm,
  stack(spacing: 2.2mm, muted(data.seller_label), ..data.seller.map(fitted)),
  stack(spacing: 4mm, ..data.facts.map(((name, value)) => stack(spacing: 2.2mm, muted(name), fitted(value)))),
)
#for section in data.tables {
  v(8mm)
  let cells(row) = (fitted(row.cells.first()), ..row.cells.slice(1)).map(cell => if row.is_sum { strong(cell) } else { cell })
  table(
    columns: (1fr, ..section.columns.slice(1).map(_ => auto)),
    align: (x, _) => if x == 0 { start } else { end },
    inset: (x: 2.5mm, y: 2.5mm),
    stroke: (_, _) => (bottom: 0.4pt + rgb("#c9c5d8")),
    table.header(..section.columns.map(muted)),
    ..section.rows.map(cells).flatten(),
  )
}
#v(8mm)
#muted(data.note)
