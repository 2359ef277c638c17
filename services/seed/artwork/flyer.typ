// The flyer styles. Each has its own format, typeface and motif, and takes a four-colour palette.

#import "canvas.typ": *

#let (headline, tagline, organizer, date, hours, venue, city, lineup) = data
#let capitals = headline.map(upper)
#let when = (date, hours).filter(part => part != "").join("  ·  ")
#let where = venue + ", " + city
#let paired-lineup = lineup.chunks(2).map(names => names.join("  ·  "))
#let spaced(body, ..style) = text(tracking: 0.22em, ..style, upper(body))

#let header(y) = {
  slot(60, y, 380, 19, upper(organizer), to: left)
  slot(460, y, 480, 19, upper(tagline), to: right)
}

#let footer(y) = {
  slot(60, y, 420, 66, strong(rows((date, hours).map(upper))), to: left)
  slot(500, y, 440, 66, strong(rows((venue, city).map(upper))), to: right)
}

#let centered-footer(y, ..style) = {
  slot(110, y, 780, 30, strong(text(..style, upper(when))))
  slot(110, y + 54, 780, 19, spaced(where, ..style))
}

#let woodtype() = canvas(1000, 1414, font: "Anton", {
  slot(60, 56, 880, 28, spaced(organizer + " presents"))
  bar(60, 110, 880, 12, fill: ink)
  let lines = capitals.zip((accent, ink, accent)).map(((line, color)) => {
    fit(880, 900, text(color, line))
  })
  slot(60, 150, 880, 720, rows(lines, gap: 26pt))
  bar(60, 900, 880, 90, fill: second)
  slot(90, 922, 820, 46, spaced(tagline))
  slot(60, 1024, 880, 180, rows(paired-lineup.map(upper), gap: 0.25em))
  bar(0, 1240, 1000, 174, fill: ink)
  set text(paper, font: "Poppins")
  footer(1294)
})

#let sundown() = canvas(1000, 1250, {
  let fade = gradient.linear.with(angle: 90deg, space: rgb)
  bar(0, 0, 1000, 800, fill: fade(paper, paper.mix((accent, 40%)), accent))
  disc(500, 800, 280, fill: fade(second, second, accent, accent))
  bar(0, 800, 1000, 450, fill: paper)
  for row in range(8) {
    let width = 600 - row * 68 + noise(row) * 60
    let color = accent.mix((second, 40% - row * 5%))
    bar(480 - width / 2 + noise(row + 9) * 40, 810 + row * 19, width, 11 - row, fill: color)
  }
  header(56)
  slot(70, 130, 860, 335, emph(rows(headline, gap: 0.12em, font: "Instrument Serif")))
  slot(80, 985, 840, 105, rows(paired-lineup, font: "Instrument Serif"))
  centered-footer(1130, fill: second)
})

#let moire() = canvas(1000, 1000, font: "Krona One", {
  for (x, y) in ((430, 280), (560 + noise(1) * 60, 330)) {
    for ring in range(1, 30) { disc(x, y, ring * 25, stroke: 8pt + accent) }
  }
  bar(0, 0, 1000, 90, fill: paper)
  bar(0, 560, 1000, 440, fill: paper)
  header(36)
  slot(60, 600, 880, 170, rows(capitals, gap: 0.2em), to: left + horizon)
  slot(60, 805, 880, 30, text(accent, lineup.join(" / ")), to: left)
  footer(884)
})

#let groove() = canvas(1000, 1250, {
  for (index, color) in (ink, accent, accent.mix(second), second, paper).enumerate() {
    let inset = index * 66
    bar(60 + inset, 110 + inset, 880 - 2 * inset, 1000, radius: (top: 440pt), fill: color)
  }
  disc(500, 540, 110, fill: accent)
  bar(0, 700, 1000, 550, fill: paper)
  let title(offset, ..style) = {
    let lines = rows(headline, gap: 0.16em, font: "Shrikhand", ..style)
    slot(60 + offset, 540 + offset, 860, 400, rotate(-6deg, reflow: true, lines))
  }
  title(6, stroke: (paint: paper, thickness: 7pt, join: "round"))
  for offset in range(12, 0, step: -2) { title(offset, fill: second) }
  title(0)
  header(50)
  slot(90, 990, 820, 95, rows(paired-lineup, font: "Shrikhand", fill: accent))
  centered-footer(1128)
})

#let keys() = canvas(1000, 1000, {
  for key in range(11) {
    let color = (ink, accent, ink, second).at(calc.rem(key, 4))
    let length = 250 + noise(key) * 220
    bar(60 + key * 81, 0, 70, length, fill: color)
    if calc.rem(key, 3) == 1 { disc(95 + key * 81, length + 46, 35, fill: accent) }
  }
  let title = rows(headline.map(lower), gap: 0.16em, tracking: -0.05em)
  slot(56, 550, 560, 270, strong(title), to: left + bottom)
  slot(660, 660, 280, 160, strong(rows(lineup, fill: accent)), to: right + bottom)
  footer(884)
})

#let zine() = canvas(1000, 1414, font: "Space Mono", {
  for row in range(32) {
    for column in range(33) {
      let radius = 10 + 9 * calc.sin(row / 4 + column / 6 + data.seed)
      disc(column * 32 - 16 * calc.rem(row, 2), row * 28, radius, fill: accent)
    }
  }
  let cutout(letter, index) = {
    let (fill, color) = ((ink, second), (second, ink), (ink, paper)).at(calc.rem(index, 3))
    let font = pick(("Anton", "Bowlby One", "Anton", "Space Mono"), index)
    let scrap = box(fill: fill, inset: (x: 2.5pt, y: 6pt), text(color, font: font, letter))
    box(rotate((noise(index + 40) - 0.5) * 16deg, scrap))
  }
  let lines = capitals.enumerate().map(((row, line)) => {
    line.clusters().enumerate(start: row * 10).map(((index, letter)) => cutout(letter, index)).join()
  })
  slot(50, 90, 900, 680, rotate(-5deg, reflow: true, rows(lines, gap: 0.2em)))
  let tear = range(41).map(step => (step * 25, 860 - step + noise(step) * 22))
  shape((..tear, (1000, 1414), (0, 1414)), fill: ink)
  set text(second)
  let names = rows(lineup, font: "Permanent Marker", fill: paper)
  slot(80, 925, 840, 300, rotate(-3deg, reflow: true, names))
  footer(1290)
})

#let eclipse() = canvas(1000, 1500, font: "Instrument Serif", {
  glow(500, 480, 470, accent)
  for ray in range(180) {
    let angle = ray * 2deg
    let corners = ((220, -0.6deg), (270 + noise(ray) * 120, 0deg), (220, 0.6deg))
    shape(corners.map(((radius, turn)) => polar(500, 480, radius, angle + turn)), fill: second)
  }
  disc(500, 480, 222, fill: paper)
  bar(30, 30, 940, 1440, stroke: 2pt + accent)
  slot(330, 465, 340, 30, spaced(organizer))
  slot(80, 800, 840, 370, rows(headline, gap: 0.1em, font: "Pirata One"))
  slot(100, 1215, 800, 95, rows(paired-lineup.map(upper), fill: second))
  centered-footer(1355)
})

#let neon() = canvas(1280, 720, {
  glow(640, 300, 640, accent.mix((paper, 200%)))
  for row in range(15) {
    for column in range(11) {
      bar(column * 128 - 64 * calc.rem(row, 2), row * 48, 128, 48, stroke: 3pt + paper)
    }
  }
  for (width, fade) in ((5, 92%), (3.5, 88%), (2, 72%), (0.8, 0%)) {
    let tube = (paint: accent.transparentize(fade), thickness: width * 1pt, join: "round")
    let title = rows(headline, gap: 0.15em, font: "Yellowtail", stroke: tube)
    slot(300, 90, 680, 370, rotate(-7deg, reflow: true, title))
    bar(44, 40, 1192, 640, radius: 60pt, stroke: width * 7pt + second.transparentize(fade))
  }
  let title = rows(headline, gap: 0.15em, font: "Yellowtail")
  slot(300, 90, 680, 370, rotate(-7deg, reflow: true, title))
  slot(290, 510, 700, 24, spaced(lineup.join(" · "), fill: second))
  slot(290, 566, 700, 70, rows((strong(upper(when)), where)))
})

#let deco() = canvas(1000, 1500, {
  for blade in range(15) {
    let angle = 186deg + blade * 12deg
    let length = 400 + 170 * calc.pow(calc.sin(angle), 4)
    let corners = ((0, 0deg), (length - 50, -5deg), (length, 0deg), (length - 50, 5deg))
    let points = corners.map(((radius, turn)) => polar(500, 720, radius, angle + turn))
    shape(points, fill: if calc.odd(blade) { accent } else { second }, stroke: 2pt + accent)
  }
  for radius in (150, 125, 100) { disc(500, 720, radius, fill: paper, stroke: 4pt + accent) }
  bar(0, 720, 1000, 200, fill: paper)
  bar(100, 720, 800, 5, fill: accent)
  bar(30, 54, 940, 1392, stroke: 3pt + accent)
  bar(54, 30, 892, 1440, stroke: 3pt + accent)
  slot(150, 90, 700, 20, spaced(organizer))
  slot(110, 775, 780, 290, rows(capitals, gap: 0.22em, font: "Limelight"))
  slot(150, 1105, 700, 22, spaced(tagline, fill: accent))
  slot(130, 1175, 740, 100, emph(rows(paired-lineup, font: "Instrument Serif")))
  centered-footer(1330, fill: accent)
})

#let tiles() = canvas(1000, 1250, {
  let colors = (accent, second, ink, paper)
  for index in range(15) {
    let (x, y) = (calc.rem(index, 5) * 200, calc.quo(index, 5) * 200)
    let motifs = ((0, 0, 200), (200, 0, 200), (0, 200, 200), (200, 200, 200), (100, 100, 100))
    let color = colors.at(calc.rem(index + pick((1, 2, 3), index + 20), 4))
    let fill = colors.at(calc.rem(index, 4))
    let motif = disc(..pick(motifs, index), fill: color)
    at(x, y, box(width: 200pt, height: 200pt, fill: fill, clip: true, motif))
  }
  slot(56, 655, 880, 280, rows(capitals, gap: 0.14em, font: "Bowlby One"), to: left + horizon)
  slot(60, 985, 880, 85, strong(rows(paired-lineup, fill: accent)), to: left)
  footer(1128)
})

#let ribbon() = canvas(1000, 1333, font: "Space Mono", {
  for strand in range(56) {
    let points = range(-1, 102).map(step => {
      let swell = calc.sin(step / 17 + strand / 19 + data.seed) * 150
      let ripple = calc.sin(step / 8 - strand / 12) * 55
      (step * 10pt, (570 + strand * 5 + swell + ripple) * 1pt)
    })
    let color = gradient.linear(accent, second).sample(strand / 55 * 100%)
    at(0, 0, curve(stroke: 2.4pt + color, curve.move(points.first()), ..points.map(curve.line)))
  }
  header(56)
  slot(56, 130, 880, 250, rows(headline.map(lower), gap: 0.2em, font: "Krona One"), to: left)
  slot(60, 1070, 880, 85, rows(paired-lineup, fill: accent), to: left)
  footer(1210)
})

#let aura() = canvas(1000, 1250, {
  glow(280, 400, 680, accent)
  glow(760, 760, 600, second)
  for turn in (-32deg, -20deg) {
    at(30, 290, rotate(turn, ellipse(width: 940pt, height: 520pt, stroke: 1.5pt + ink)))
  }
  header(56)
  let lines = (upper(headline.first()), ..headline.slice(1).map(emph))
  slot(110, 350, 780, 400, rows(lines, gap: 0.12em, font: "Instrument Serif", tracking: -0.02em))
  slot(90, 970, 820, 110, rows(paired-lineup, font: "Instrument Serif"))
  centered-footer(1128)
})

#let burst() = canvas(1000, 1000, {
  for ray in range(18) {
    let edge = (0deg, 10deg).map(turn => polar(500, 400, 900, ray * 20deg + turn))
    shape(((500, 400), ..edge), fill: accent)
  }
  let star = range(40).map(tip => polar(500, 390, 350 - 50 * calc.rem(tip, 2), tip * 9deg))
  shape(star, fill: second, stroke: 7pt + ink)
  let title(offset, ..style) = {
    let lines = rows(capitals, gap: 0.16em, font: "Bowlby One", ..style)
    slot(70 + offset, 150 + offset, 840, 460, skew(ay: -8deg, reflow: true, lines))
  }
  for offset in range(0, 25, step: 3) {
    title(offset, stroke: (paint: ink, thickness: 3pt, join: "round"))
  }
  title(0, fill: white)
  bar(0, 780, 1000, 220, fill: ink)
  slot(60, 815, 880, 34, text(second, font: "Bowlby One", upper(lineup.join(" · "))))
  centered-footer(885, fill: white)
})

#let meter() = canvas(1000, 1250, font: "Space Mono", {
  for column in range(16) {
    let level = 7 + 9 * noise(column) + 4 * calc.cos(column / 4)
    for row in range(19) {
      let lit = gradient.linear(accent, accent, second, second).sample(row / 18 * 100%)
      let color = if row < level { lit } else { ink.transparentize(92%) }
      bar(60 + column * 55.5, 920 - row * 26, 47, 19, fill: color)
    }
  }
  header(56)
  let title = rows(capitals, gap: 0.08em, font: "Silkscreen", tracking: -0.1em)
  slot(42, 115, 890, 290, title, to: left + horizon)
  slot(60, 985, 880, 95, rows(paired-lineup.map(upper), fill: accent), to: left)
  footer(1128)
})

#let echo() = canvas(1000, 1250, font: "Space Mono", {
  let line(..style) = fit(960, 900, text(font: "Anton", ..style, capitals.join(" ")))
  let outlines = (line(fill: paper, stroke: 0.4pt + accent),) * 3
  let lines = (..outlines, line(fill: accent), line(), line(fill: accent), ..outlines)
  let pattern = skew(ay: -10deg, box(height: 3000pt, rows(lines, gap: 18pt)))
  at(0, 110, box(width: 100%, height: 830pt, clip: true, place(center + horizon, pattern)))
  header(48)
  bar(0, 940, 1000, 310, fill: ink)
  set text(paper)
  slot(60, 980, 880, 115, rows(paired-lineup.map(upper), gap: 0.25em, font: "Anton"), to: left)
  footer(1138)
})

#let record() = canvas(1000, 1000, {
  let sheen = (luma(14), luma(14), luma(85), luma(14)) * 2
  disc(720, 360, 430, fill: gradient.conic(..sheen, space: rgb))
  for radius in range(170, 425, step: 9) { disc(720, 360, radius, stroke: 2pt + luma(8)) }
  disc(720, 360, 145, fill: accent)
  disc(720, 360, 10, fill: paper)
  slot(625, 285, 190, 24, strong(text(second, upper(organizer))))
  let tape(line) = box(fill: second, inset: 5pt, text(font: "Permanent Marker", line))
  let title = rotate(-6deg, reflow: true, rows(headline.map(tape), gap: 2pt))
  slot(50, 370, 700, 410, title, to: left + bottom)
  slot(60, 820, 880, 32, text(font: "Permanent Marker", lineup.join(" / ")), to: left)
  footer(890)
})

#let styles = (
  aura: aura,
  burst: burst,
  deco: deco,
  echo: echo,
  eclipse: eclipse,
  groove: groove,
  keys: keys,
  meter: meter,
  moire: moire,
  neon: neon,
  record: record,
  ribbon: ribbon,
  sundown: sundown,
  tiles: tiles,
  woodtype: woodtype,
  zine: zine,
)
#styles.at(data.style)()
