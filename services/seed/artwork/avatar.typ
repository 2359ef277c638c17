// Logos of organizations and avatars of members. Each fits into a circular crop.

#import "canvas.typ": *

#let initials(..style) = slot(90, 135, 220, 130, text(..style, data.initials))

#let styles = (
  initials: () => {
    disc(60, 40, 270, fill: accent.mix((paper, 300%)))
    slot(115, 145, 170, 110, strong(data.initials))
  },
  sun: () => {
    disc(200, 200, 130, fill: gradient.linear(second, accent, angle: 90deg))
    for row in range(4) { bar(0, 200 + row * 32, 400, 8 + row * 4, fill: paper) }
  },
  speaker: () => {
    for ring in range(4) {
      disc(200 + ring * 12, 200 - ring * 12, 130 - ring * 36, stroke: 13pt + accent)
    }
  },
  cat: () => {
    disc(200, 215, 110, fill: ink)
    shape(((90, 215), (100, 80), (200, 160), (300, 80), (310, 215)), fill: ink)
    for x in (125, 220) { bar(x, 205, 55, 26, radius: (bottom: 26pt), fill: second) }
  },
  bolt: () => {
    shape(((240, 55), (105, 225), (185, 225), (160, 345), (295, 170), (215, 170)), fill: ink)
  },
  levels: () => {
    for (index, height) in (80, 170, 250, 130, 60).enumerate() {
      bar(85 + index * 50, 200 - height / 2, 30, height, fill: ink)
    }
  },
  moth: () => {
    for side in (-1, 1) {
      shape(((200, 190), (200 + side * 100, 260), (200 + side * 35, 310)), fill: second)
      shape(((200, 210), (200 + side * 120, 95), (200 + side * 135, 220)), fill: accent)
    }
  },
  block: () => {
    bar(95, 100, 210, 22, fill: accent)
    initials(font: "Anton")
  },
  script: () => {
    disc(200, 200, 160, fill: second)
    initials(font: "Shrikhand")
  },
  moon: () => {
    disc(200, 200, 125, fill: accent)
    disc(255, 160, 105, fill: paper)
  },
)
#canvas(400, 400, styles.at(data.style)())
