// Drawing helpers. Coordinates and sizes are plain numbers, in points from the top left corner.

#let data = json(bytes(sys.inputs.data))
#let (paper, ink, accent, second) = data.colors.map(rgb)

#let canvas(width, height, fill: paper, font: "Poppins", body) = {
  set page(width: width * 1pt, height: height * 1pt, margin: 0pt, fill: fill)
  set text(font: font, size: 30pt, fill: ink)
  body
}

#let at(x, y, body) = place(top + left, dx: x * 1pt, dy: y * 1pt, body)

#let bar(x, y, width, height, ..style) = {
  at(x, y, rect(width: width * 1pt, height: height * 1pt, ..style))
}

#let disc(x, y, radius, ..style) = at(x - radius, y - radius, circle(radius: radius * 1pt, ..style))

#let shape(points, ..style) = {
  at(0, 0, polygon(..style, ..points.map(((x, y)) => (x * 1pt, y * 1pt))))
}

#let polar(x, y, radius, angle) = (x + radius * calc.cos(angle), y + radius * calc.sin(angle))

#let glow(x, y, radius, color) = {
  let stops = (0%, 10%, 38%, 72%, 93%, 100%).map(amount => color.transparentize(amount))
  disc(x, y, radius, fill: gradient.radial(..stops, space: rgb))
}

// Returns a number between 0 and 1 that looks random, but depends only on `index` and the seed.
#let noise(index) = calc.fract(calc.abs(calc.sin(index * 17.31 + data.seed) * 9973))

#let pick(choices, index) = choices.at(int(noise(index) * choices.len()))

// Scales content to the largest size that fits, without wrapping lines.
#let fit(width, height, body) = context {
  let size = measure(body)
  let factor = calc.min(width * 1pt / size.width, height * 1pt / size.height)
  scale(factor * 100%, reflow: true, box(width: size.width + 0.01pt, height: size.height, body))
}

// Fits content into a rectangle, so that no title or line-up can overflow.
#let slot(x, y, width, height, body, to: center + horizon) = {
  let fitted = align(to, fit(width, height, body))
  at(x, y, box(width: width * 1pt, height: height * 1pt, fitted))
}

#let rows(lines, gap: 0.45em, ..style) = text(..style, stack(spacing: gap, ..lines))
