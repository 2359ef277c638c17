// Renders one page per ticket. The input is JSON with texts already in the buyer's language.
#import "/core/gateways/text.typ": fitted, with-fonts
#let data = json(bytes(sys.inputs.data))
#set document(title: data.title, author: sys.inputs.author)
#show: with-fonts.with(data.language)
#set page(
  paper: "a4",
  margin: (x: 16mm, y: 16mm),
  footer: if data.note != "" { align(center, text(size: 9pt, fill: rgb("#a3122a"), weight: "bold", data.note)) },
)
// Uses a smaller font for long texts, so that each ticket fits on one page.
#let sized(value, size) = text(size: if value.clusters().len() > 60 { calc.max(0.6 * size, 9pt) } else { size }, fitted(value))
#let night = rgb("#171329")
#let muted(value) = text(size: 9pt, fill: rgb("#5b5670"), value)
#let fact(name, value, size) = stack(spacing: 2.4mm, muted(name), sized(value, size))
#set par(spacing: 0pt, leading: 0.55em)
#set block(spacing: 0pt)
// Shows the whole flyer. A tall one is scaled down to the maximum height.
#let flyer = if sys.inputs.flyer != "" {
  context {
    let picture = image.with(bytes(sys.inputs.flyer), format: "svg", alt: data.labels.flyer)
    let wide = picture(width: 64mm)
    if measure(wide).height > 90mm { picture(height: 90mm) } else { wide }
  }
}
#let event-details(ticket) = {
  // PDF/UA requires a plain-text heading for screen readers, so a show rule does the styling.
  show heading: sized(ticket.title, 22pt)
  heading(ticket.title)
  for (name, value) in ticket.eventFacts {
    v(7mm)
    fact(name, value, 12pt)
  }
}
#let holder-details(ticket) = {
  text(weight: "bold", sized(ticket.attendee, 17pt))
  v(4mm)
  sized(ticket.type, 13pt)
  v(9mm)
  grid(
    columns: (2fr, 3fr),
    align: top,
    column-gutter: 4mm,
    row-gutter: 6mm,
    ..ticket.orderFacts.map(((name, value)) => fact(name, value, 10.5pt)),
  )
}
#for (index, ticket) in data.tickets.enumerate() {
  if index > 0 { pagebreak() }
  block(width: 100%, stroke: 0.8pt + night, radius: 4mm, {
    block(width: 100%, fill: night, radius: (top: 4mm), inset: (x: 8mm, y: 5.5mm), {
      if sys.inputs.logo != "" {
        // The logo is placed out of the flow, so that the header keeps its height.
        let logo = image(bytes(sys.inputs.logo), format: "svg", width: 8mm, height: 8mm)
        box(width: 8mm, height: 9pt, place(horizon, pdf.artifact(logo)))
        h(3mm)
      }
      text(size: 13pt, weight: "bold", fill: rgb(data.accent), data.site)
      h(1fr)
      text(size: 10pt, fill: white, ticket.position)
    })
    pad(8mm, if flyer == none { event-details(ticket) } else {
      grid(columns: (auto, 1fr), gutter: 8mm, align: horizon, flyer, event-details(ticket))
    })
    line(length: 100%, stroke: (paint: night, thickness: 0.8pt, dash: "dashed"))
    pad(8mm, grid(
      columns: (1fr, 60mm),
      gutter: 4mm,
      align: horizon,
      holder-details(ticket),
      if "code" in ticket {
        image(bytes(ticket.code), format: "svg", width: 60mm, alt: data.labels.code)
        v(1mm)
        align(center, text(size: 14pt, weight: "bold", ticket.shortCode))
      } else {
        text(size: 17pt, weight: "bold", fill: rgb("#a3122a"), ticket.void)
      },
    ))
  })
  if "code" in ticket {
    v(6mm)
    align(center, muted(data.labels.entry + " " + ticket.entryRule))
  }
}
