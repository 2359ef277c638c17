// Renders one page per ticket. The input is JSON with texts already in the buyer's language.
#let data = json(bytes(sys.inputs.data))
#set document(title: data.title, author: "EvenToNight")
// Arabic uses Vazirmatn, because text extraction duplicates the dotted letters of Noto Sans Arabic.
// Typst drops a letter if a font file has only its combining mark, so `covers` limits each font to its script.
#let fonts = (
  (name: "Noto Sans", covers: regex("[\p{Latin}\p{Common}]")),
  (name: "Vazirmatn", covers: regex("\p{scx=Arabic}")),
)
#set text(font: fonts, size: 11pt, lang: data.language)
// Noto Sans has letters and combining marks in separate files, so words with such marks use unsplit fonts.
#let letter = "[\p{Latin}\p{Greek}\p{Cyrillic}]"
#show regex("(" + letter + "+\p{Mark}+)+" + letter + "*"): set text(font: ("DejaVu Sans", "UnifontEX"))
// Keycap emoji start with an ASCII character, for which Typst would not choose the emoji font.
#show regex("[0-9#*]\u{fe0f}?\u{20e3}"): set text(font: "Noto Emoji")
#set page(
  paper: "a4",
  margin: (x: 22mm, y: 20mm),
  footer: if data.note != "" { align(center, text(size: 9pt, fill: rgb("#a3122a"), weight: "bold", data.note)) },
)
// Allows a line break anywhere in a word that is wider than its container.
#let fitted(value) = layout(container => {
  let fit(word) = if measure(word).width > container.width { word.clusters().join("\u{200b}") } else { word }
  value.split(" ").map(fit).join(" ")
})
// Uses a smaller font for long texts, so that each ticket fits on one page.
#let sized(value, size) = text(size: if value.clusters().len() > 60 { 0.6 * size } else { size }, fitted(value))
#let label(value) = text(size: 9pt, fill: rgb("#5b5670"), value)
#for (index, ticket) in data.tickets.enumerate() {
  if index > 0 { pagebreak() }
  block(width: 100%, fill: rgb("#171329"), radius: 4mm, inset: 9mm, {
    set text(fill: white)
    text(size: 10pt, tracking: 2pt, fill: rgb("#ffb454"), "EVENTONIGHT")
    v(3mm)
    // PDF/UA requires a plain-text heading for screen readers, so a show rule does the styling.
    show heading: sized(ticket.title, 22pt)
    heading(ticket.title)
    v(2mm)
    text(size: 12pt, ticket.when)
    if ticket.where != "" { sized(ticket.where, 12pt) }
  })
  v(8mm)
  grid(
    columns: (1fr, 62mm),
    gutter: 8mm,
    {
      text(weight: "bold", sized(ticket.attendee, 17pt))
      v(1mm)
      sized(ticket.type, 13pt)
      v(5mm)
      for (name, value) in ticket.facts {
        label(name)
        linebreak()
        value
        v(2.5mm)
      }
    },
    {
      if "code" in ticket {
        image(bytes(ticket.code), format: "svg", width: 62mm, alt: data.codeMeaning)
        align(center, label(data.once))
      } else {
        text(size: 17pt, weight: "bold", fill: rgb("#a3122a"), ticket.void)
      }
    },
  )
}
