// Renders one page per ticket. The input is JSON with texts already in the buyer's language.
#let data = json(bytes(sys.inputs.data))
#set document(title: data.title, author: "EvenToNight")
// Arabic uses Vazirmatn, because text extraction duplicates the dotted letters of Noto Sans Arabic.
#set text(font: ("Noto Sans", "Vazirmatn"), size: 11pt, lang: data.language)
// Typst loses a letter unless one font file has both the letter and its combining mark.
// These rules select such a font for each word that contains a mark.
#let marked-word(letters) = regex("([" + letters + "]+[\p{Inherited}&&\p{Mark}]+)+[" + letters + "]*")
#show marked-word("\p{Latin}\p{Greek}\p{Cyrillic}\p{Georgian}\p{Armenian}"): set text(font: ("DejaVu Sans", "UnifontExMono"))
#show marked-word("\p{Arabic}"): set text(font: "Noto Sans Arabic")
#show marked-word("\p{Cherokee}"): set text(font: "Noto Sans Cherokee")
#show marked-word("\p{Syriac}"): set text(font: "Noto Sans Syriac")
#show marked-word("\p{Thai}"): set text(font: "Noto Sans Thai")
#show marked-word("\p{Tifinagh}"): set text(font: "Noto Sans Tifinagh")
#show marked-word("\p{Hiragana}\p{Katakana}"): set text(font: "UnifontExMono")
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
  value.normalize(form: "nfc").split(" ").map(fit).join(" ")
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
