# The fields are described in ../events.py. The streets are real, and every name is invented.
city: &city {name: Berlin, country: Deutschland, country_code: DE, time_zone: Europe/Berlin, currency: EUR}

venues:
- &spulenwerk
  name: Spulenwerk Ost
  city: *city
  road: Herzbergstraße
  postcode: "10365"
  coordinates: [52.5268, 13.4985]
  accessibility: Step-free, with an accessible toilet and a quiet room. Disabled guests can skip the queue.
- &salon
  name: Salon Mottenlicht
  city: *city
  road: Weserstraße
  postcode: "12045"
  coordinates: [52.4853, 13.4372]
  accessibility: One step at the entrance, with a portable ramp. All-gender toilets. Smoke-free.
- &kiosk
  name: Kiosk Kometa
  city: *city
  road: Reichenberger Straße
  postcode: "10999"
  coordinates: [52.4951, 13.4302]
  accessibility: Street-level entrance. The toilets are narrow and not wheelchair accessible.

events:
- title: Späti Deluxe Disco
  organizer: kiezfalter
  venue: *kiosk
  hours: 22:00-04:00
  tags: [Disco, House, Bar, Free Entry]
  flyer: {style: neon, palette: neon, headline: Späti / Deluxe}
  lineup: {Uschi Funkel: "22:00", Deniz Discokugel: "01:00"}
  tickets:
  - {name: Free entry, price: 0, quantity: 120}
  description: |
    The neighbourhood disco for people who only meant to have one drink. **Uschi Funkel** plays Hi-NRG, and Deniz Discokugel follows with Anatolian funk.

    Entry is free, and the jar on the bar goes to the DJs. Please keep your voice down outside.

- title: Dauerstrom
  organizer: nachtpegel
  venue: *spulenwerk
  day: Saturday
  hours: 23:59-12:00
  last_entry: "08:00"
  minimum_age: 21
  tags: [Techno, Electronic, Club]
  flyer: {style: woodtype, palette: flame, headline: Dauer / strom, tagline: Twelve hours of techno}
  lineup: {Ilka Nullleiter: "23:59", Marek Oxyd: "03:00", Vera Ossidiana: "06:00", Trafo Zwei: "09:00"}
  dress_code: Come as you are. No business wear.
  tickets:
  - {name: General admission, price: 25, quantity: 800}
  - {name: Entry after 06:00, price: 15, quantity: 200}
  description: |
    Twelve hours in the winding hall, with three-hour sets and daylight through the roof for the last one. **Marek Oxyd** presents his new live show.

    - No photos or videos
    - The awareness team is next to the cloakroom
    - Fruit and coffee from 07:00

- title: Himmel auf Anschlag
  organizer: nachtpegel
  venue: *spulenwerk
  day: Friday
  hours: 23:00-08:00
  last_entry: "04:00"
  tags: [Trance, Electronic, Club]
  flyer: {style: aura, palette: velvet, headline: Himmel / auf Anschlag, tagline: Trance until morning}
  lineup: {DJ Wolkenkuss: "23:00", Selma Hyperbel: "02:00", Delfin Express: "05:00"}
  tickets:
  - {name: General admission, price: 18, quantity: 600}
  description: |
    Long breakdowns, green lasers and no irony. **Selma Hyperbel** connects the trance of 1997 with records that came out last week.

    When you need a rest, the boiler room has mattresses, ambient music and ice lollies.

- title: Kalte Pommes + Mahnstufe Rosa
  organizer: kiezfalter
  venue: *salon
  day: Sunday
  hours: 19:00-23:00
  minimum_age: 16
  tags: [Punk, Indie, Concert]
  flyer: {style: zine, palette: bubblegum, headline: Kalte / Pommes}
  lineup: {Pfandbon Trio: "19:30", Mahnstufe Rosa: "20:20", Kalte Pommes: "21:20"}
  tickets:
  - {name: Reduced, price: 6, quantity: 40, description: If money is tight. No proof needed.}
  - {name: General admission, price: 12, quantity: 90}
  description: |
    Three post-punk bands, one shared drum kit, and everyone home by midnight. **Kalte Pommes** come from Leipzig with two basses and a toy keyboard.

    All ticket revenue goes towards the rent of the rehearsal rooms next door.

- title: Schlafphase Overnight Concert
  organizer: nachtpegel
  venue: *spulenwerk
  day: Friday
  weeks_ahead: 2
  hours: 22:00-08:00
  last_entry: "22:45"
  tags: [Ambient, Concert, Reservations Required]
  flyer: {style: ribbon, palette: silver, headline: Schlaf / phase, tagline: An overnight concert}
  lineup: {Anouk Verdaline: "23:00", Ensemble Tiefnebel: "01:00", Jun Morgentau: "05:00"}
  dress_code: Pyjamas and warm socks
  tickets:
  - {name: Camp bed, price: 48, quantity: 120, phases: {7: 39}, description: Includes breakfast}
  description: |
    A concert that you are meant to sleep through. **Ensemble Tiefnebel** and guests play drones, strings and gongs among 120 beds until morning.

    Bring a sleeping bag and a toothbrush. We provide pillows, tea and a gentle wake-up call.

- title: Revue Nachtpfau
  organizer: kiezfalter
  venue: *salon
  day: Thursday
  weeks_ahead: 1
  hours: 20:00-00:00
  last_entry: "20:30"
  tags: [Pop, Show, Bar]
  flyer: {style: deco, palette: wine, headline: Revue / Nachtpfau, tagline: Drag · Chanson · Scandal}
  lineup: {Gräfin Gänsehaut: "20:30", Herr von Wimper: "21:30", Uschi Funkel: "22:30"}
  tickets:
  - {name: Unreserved seat, price: 21, quantity: 80}
  description: |
    Queens, kings and one overworked pianist revive the cabaret songs of the twenties. **Gräfin Gänsehaut** hosts in German and English, and is rude in both.

    Sit in the front row only if you want to be in the show.

- title: Sonntag Sirup
  organizer: kiezfalter
  venue: *spulenwerk
  day: Sunday
  weeks_ahead: 3
  hours: 14:00-22:00
  last_entry: "19:00"
  tags: [House, Disco, Party, Over 30]
  flyer: {style: burst, palette: mango, headline: Sonntag / Sirup, tagline: A daytime dance}
  lineup: {Deniz Discokugel: "14:00", Mirta Solavento: "16:30", Bruno Honigtau: "19:30"}
  tickets:
  - {name: General admission, price: 16, quantity: 400, phases: {10: 11}}
  description: |
    A full night out that ends in time for eight hours of sleep. **Mirta Solavento** visits from Bologna with slow, sunny house.

    There are waffles until five, and half of the drinks menu is alcohol-free.
