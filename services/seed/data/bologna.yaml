# The fields are described in ../events.py. The streets are real, and every name is invented.
city: &city {name: Bologna, country: Italia, country_code: IT, time_zone: Europe/Rome, currency: EUR}

venues:
- &bottonificio
  name: Ex Bottonificio
  city: *city
  road: Via Ferrarese
  postcode: "40128"
  coordinates: [44.5162, 11.3531]
  accessibility: Step-free entrance, dance floor and toilets. Companions enter free. Strobe lights are used.
- &altana
  name: Altana Rondone
  city: *city
  road: Via del Porto
  postcode: "40122"
  coordinates: [44.5009, 11.3372]
  accessibility: Lift to the top floor, an accessible toilet and plenty of seating. No strobe lights.
- &rimessa
  name: Rimessa Zolfo
  city: *city
  road: Via Stalingrado
  postcode: "40128"
  coordinates: [44.5215, 11.3612]
  accessibility: Level access throughout, with a raised viewing area. Free earplugs. Strobes and haze are used.
- &cantina
  name: Cantina Gatto Lento
  city: *city
  road: Via del Pratello
  postcode: "40122"
  coordinates: [44.4957, 11.3318]
  accessibility: Twelve steps down, with a stairlift. Message us to reserve a wheelchair space.
- &teatro
  name: Teatro delle Falene
  city: *city
  road: Via San Vitale
  postcode: "40125"
  coordinates: [44.4942, 11.3538]
  accessibility: Ramp at the main entrance, four wheelchair spaces and a hearing loop.
- &dopolavoro
  name: Dopolavoro Cometa
  city: *city
  road: Via Mascarella
  postcode: "40126"
  coordinates: [44.5004, 11.3502]
  accessibility: Street-level entrance and a ramp to the stage. The toilets are not wheelchair accessible.
- &cisterna
  name: Cisterna Nove
  city: *city
  road: Via Zanardi
  postcode: "40131"
  coordinates: [44.5098, 11.3279]
  accessibility: Basement with a lift and an accessible toilet. Very low light, no strobes.

events:
- title: "Giro di Sole: 24-Hour Party"
  organizer: sunset
  venue: *bottonificio
  state: running
  tags: [House, Disco, Electronic, DJ Set, Club]
  flyer: {style: sundown, palette: dusk, headline: Giro / di Sole, tagline: 24 hours non-stop}
  lineup: {Mirta Solavento: null, Fratelli Cobalto: null, Odile Marovent: null, Teo Lampara: null}
  dress_code: Comfortable shoes, and sunglasses for the morning
  tickets:
  - {name: 24-hour pass, price: 22, quantity: 70, description: Leave and come back as often as you like}
  - {name: Pass and breakfast, price: 30, quantity: 20, description: Includes coffee and a warm brioche}
  orders: 15
  chargebacks: 1
  regulars: [alice95]
  door:
    gates: {main: Main entrance, garden: Garden gate}
    capacity: 90
    reentry: after-check-out
    guests: {Mirta Solavento: 2, Teo Lampara: 1, Viola Castellani: 0}
    complimentary: {Rocco Ferrante: rocco.ferrante@example.com}
    hosts: {Odile Marovent: 6}
    pasted_guests: [Noémie Valcourt +1;Odile Marovent;Backstage access, Ilario Benzoni;Odile Marovent;]
    outside_tickets: {TK-48211907: Zoë Hartwig, TK-48211954: José Almeida, TK-48212036: Niccolò Serra}
  bars:
  - {name: Rocco Ferrante, email: rocco.ferrante@example.com, reason: Threw a glass on the terrace}
  - {name: Dario Valmonte, email: dario.valmonte@example.com, reason: Harassed other guests}
  description: |
    One full turn of the sun without stopping the music. Four of our favourite selectors take **six hours each**, from slow Balearic records to peak-time house and back again.

    - Your wristband allows re-entry at any hour
    - The kitchen stays open throughout, with vegan options
    - Free water, lockers and a quiet room upstairs

    Whenever you read this, it is not too late to come.

- title: Quarto Piano Blu
  organizer: gattolento
  venue: *cantina
  hours: 21:30-01:00
  tags: [Jazz, Live Music, Bar]
  flyer: {style: keys, palette: ivory, headline: Quarto / Piano Blu}
  lineup: {Ilde Carravieri Trio: "22:00", Nino Baldovento: "23:00", Open jam: "00:00"}
  minimum_age: null
  tickets:
  - {name: Standing, price: 10, quantity: 50}
  - {name: Table seat, price: 18, quantity: 24, description: Includes a glass of wine}
  description: |
    Pianist **Ilde Carravieri** brings her trio home after a month on the road, with hard bop standards and the tunes she wrote on the train. Nino Baldovento joins on tenor for the second set.

    At midnight the stage opens to everyone. Bring your instrument and put your name on the list at the bar.

- title: Stonati Karaoke Club
  organizer: rumoregentile
  venue: *dopolavoro
  hours: 20:30-01:00
  tags: [Karaoke, Pop, Students, Free Entry]
  flyer: {style: burst, palette: pool, headline: Stonati / Karaoke}
  lineup: {Zia Paillette: "21:00", I Fuori Tonalità: "22:30"}
  tickets:
  - {name: Free entry, price: 0, quantity: 140}
  description: |
    Karaoke with a real stage, a real spotlight and, from 22:30, **a real band behind you**. Zia Paillette hosts and will sing the high notes if you ask nicely.

    Choose from 300 songs in Italian, English and Spanish. Talent is optional. The loudest applause wins a round for the table.

- title: Bassa Marea with Vera Ossidiana
  organizer: cassastorta
  venue: *cisterna
  hours: 23:30-05:00
  last_entry: "03:00"
  tags: [Techno, Electronic, Club, DJ Set]
  flyer: {style: ribbon, palette: ice, headline: Bassa / Marea, tagline: Deep and dub techno}
  lineup: {Lodo Fanale: "23:30", Vera Ossidiana: "01:00", Sottocorrente Nove: "03:30"}
  tickets:
  - {name: General admission, price: 12, quantity: 250}
  description: |
    Deep, patient techno with the lights turned almost off. **Vera Ossidiana** plays her first Bologna set in two years, on three turntables and a tape echo.

    We cover phone cameras at the door. If anything makes you uncomfortable, find our staff in the green vests.

- title: Disco Amarena
  organizer: sunset
  venue: *bottonificio
  day: Friday
  weeks_ahead: 1
  hours: 23:00-05:00
  last_entry: "02:30"
  tags: [Disco, Funk and Soul, Party, Club]
  flyer: {style: groove, palette: apricot, headline: Disco / Amarena, tagline: Italo and boogie on vinyl}
  lineup: {Teo Lampara: "23:00", Donna Maraschino: "00:30", Fratelli Cobalto: "02:30", Lella Lamé: "04:00"}
  dress_code: Anything that catches the light
  tickets:
  - {name: General admission, price: 18, quantity: 90, phases: {5: 12, 1: 15}}
  - {name: Friends of the house, price: 8, quantity: 15, is_hidden: true}
  - {name: Balcony, price: 35, quantity: 20, description: "Queue jump, cloakroom and a drink"}
  orders: 11
  refunds: 1
  reissues: 1
  regulars: [alice95]
  selling_tools:
    capacity: 115
    codes:
    - {code: AMARENA20, percent_off: 20, max_uses: 50}
    - {code: CILIEGIA, ticket_types: [Friends of the house]}
    - {code: HABITUE, percent_off: 10, is_standing: true}
    add_ons:
    - {name: Cloakroom, price: 2.5, vat_rate: 22, capacity: 80, description: One coat or bag, buyers: [priya_n, selin]}
    - {name: Amarena spritz, price: 7, vat_rate: 10, max_per_ticket: 3, buyers: [priya_n, dayo]}
    - {name: Fast lane, price: 5, vat_rate: 22, capacity: 10, description: Skip the queue, buyers: [dayo]}
    promoters:
    - {name: Teo Lampara, ref: teo, code: AMARENA20, commission_percent: 8, buyers: [priya_n, dayo]}
    - {name: Lella Lamé, ref: lella, commission_percent: 10, is_standing: true, buyers: [selin]}
    transfer_to: franka
  message:
    subject: Set times and getting home
    text: Doors open at 23:00 and Donna Maraschino starts at 00:30, so come early. Bring photo ID. Our free shuttle runs to the central station every half hour from 03:00. See you under the mirror ball!
  description: |
    Our sweetest night returns. **Donna Maraschino** has spent twenty years rescuing Italo twelve-inches from closed seaside discos, and she is bringing the best two boxes.

    Expect synthetic strings, key changes and strangers singing at each other.

    - Vinyl only, all night
    - Cherries at the door while they last
    - Free shuttle to the station from 03:00

- title: Ferro Dolce
  organizer: cassastorta
  venue: *rimessa
  day: Saturday
  hours: 23:45-06:00
  last_entry: "03:30"
  tags: [Techno, Electronic, Club, Over 18]
  flyer: {style: moire, palette: acid, headline: Ferro / Dolce, tagline: With Nachtpegel Berlin}
  collaborators: [nachtpegel]
  lineup: {Lodo Fanale: "23:45", Runa Kaltwerk: "01:30", Tornio Unit: "04:00"}
  tickets:
  - {name: Entry before 01:00, price: 14, quantity: 100}
  - {name: General admission, price: 20, quantity: 400, first: {100: 17}}
  description: |
    Our Berlin friends from Nachtpegel take over the depot. Their resident **Runa Kaltwerk** plays fast, rolling and percussive, and Tornio Unit closes with two hours of live hardware.

    We are adding four subwoofers for the occasion. Earplugs and tap water are free at the bar.

- title: Fuego Lento Social
  organizer: cassastorta
  venue: *rimessa
  day: Friday
  hours: 23:00-04:30
  last_entry: "02:30"
  tags: [Reggaeton, Latin, Party, Students]
  flyer: {style: tiles, palette: apricot, headline: Fuego / Lento}
  lineup: {La Guayabita: "23:00", Nico Candelazo: "01:00", Mala Papaya: "03:00"}
  tickets:
  - {name: Student, price: 7, quantity: 200, description: Show your student card at the door}
  - {name: General admission, price: 12, quantity: 250}
  table_zones:
  - name: DJ booths
    description: Raised booths on both sides of the DJ, with table service
    tables: {B1: [4, 10], B2: [4, 10], B3: [2, 6], B4: [2, 6]}
    rates:
    - {name: One bottle, price: 160, includedGuests: 4, extraGuestPrice: 20, deposit: 50}
    - {name: Table only, price: 80, includedGuests: 6, extraGuestPrice: 12, minimumSpend: 200, deposit: 40}
    hold_minutes: 120
    parties: {selin: 6, pietro_g: 3}
  description: |
    Cumbia to warm up, old-school reggaeton at one, dembow until the lights come on. **Nico Candelazo** flies in from Valencia with a bag of his own edits.

    New to the steps? There is a free class in the first half hour, and you do not need a partner.

- title: Cani di Gesso + Multa Salata
  organizer: rumoregentile
  venue: *teatro
  day: Saturday
  hours: 20:30-00:30
  minimum_age: 16
  tags: [Punk, Rock, Concert, Live Music]
  flyer: {style: zine, palette: lemon, headline: Cani / di / Gesso}
  lineup: {Le Sfrattate: "21:00", Multa Salata: "21:50", Cani di Gesso: "22:45"}
  tickets:
  - {name: General admission, price: 9, quantity: 220}
  - {name: Ticket and LP, price: 26, quantity: 40, description: Collect your record at the merch table}
  description: |
    **Cani di Gesso** launch *Caparra*, fourteen songs about rent in twenty-six minutes. They will play all of it, probably twice.

    We are taking the seats out of the stalls. There are zine and tape stalls in the foyer, and one rule in the pit: if someone falls, pick them up.

- title: Domenica a 45 Giri
  organizer: sunset
  venue: *altana
  day: Sunday
  hours: 17:00-23:00
  minimum_age: null
  tags: [Funk and Soul, Reggae, DJ Set, Bar, Free Entry]
  flyer: {style: record, palette: mint, headline: Domenica / a 45 giri}
  lineup: {Lella Lamé: "17:00", Zio Puntina: "19:00", Mirta Solavento: "21:00"}
  tickets:
  - {name: Free entry, price: 0, quantity: 60}
  orders: 7
  description: |
    End the weekend above the rooftops with soul, rocksteady and a small record market. The terrace is covered, so we go ahead in any weather.

    **Bring one seven-inch** and we will play it. Children and dogs are welcome until 20:00.

- title: Velluto Slow Jams
  organizer: gattolento
  venue: *teatro
  day: Sunday
  hours: 22:00-02:00
  last_entry: "00:30"
  tags: [R&B, Hip Hop, DJ Set, Bar]
  flyer: {style: woodtype, palette: plum, headline: Velluto / slow jams, tagline: Sunday night R&B}
  lineup: {Samira Dolcenotte: "22:00", Kid Damasco: "00:00"}
  tickets:
  - {name: General admission, price: 8, quantity: 80}
  description: |
    Nothing over 100 BPM. **Samira Dolcenotte** and Kid Damasco play nineties R&B, neo soul and the songs you once recorded from the radio.

    We push the tables aside and take dedications on paper. Bar and restaurant staff get their first drink on us.

- title: "Luce Bassa: A Listening Session"
  organizer: sunset
  venue: *altana
  day: Thursday
  weeks_ahead: 1
  hours: 20:30-23:30
  last_entry: "20:55"
  tags: [Ambient, Live Music, Reservations Required]
  flyer: {style: aura, palette: lilac, headline: Luce / Bassa, tagline: A listening session}
  lineup: {Elio Nebbiolo: "21:00", Anouk Verdaline: "22:00"}
  tickets:
  - {name: Floor cushion, price: 28, quantity: 30, description: Includes tea and a blanket}
  orders: 10
  regulars: [alice95]
  selling_tools:
    waiting: {niamh: 2, jonas_k: 3, marta_z: 2}
    has_resale: true
  description: |
    Thirty cushions, four speakers and the city lights below. **Anouk Verdaline** performs her album *Slow Glass Weather* on harp and tape loops, in her only Italian show this year.

    Shoes and phones stay in the cloakroom. We cannot admit latecomers once the music has started.

- title: Odile Marovent All Night Long
  organizer: sunset
  venue: *bottonificio
  day: Saturday
  weeks_ahead: 2
  hours: 23:00-06:00
  last_entry: "03:00"
  tags: [House, Electronic, DJ Set, Club]
  flyer: {style: echo, palette: flame, headline: All Night, tagline: Open to close}
  lineup: {Odile Marovent: "23:00"}
  tickets:
  - {name: General admission, price: 24, quantity: 120, phases: {10: 16, 3: 20}}
  orders: 6
  returns: 1
  questions:
  - {label: "How did you hear about this night?", scope: order, options: [From a friend, Instagram, A flyer]}
  - {label: Breakfast at six, scope: ticket, options: [Espresso, Cappuccino, Tea]}
  description: |
    One DJ, seven hours, and the booth in the middle of the floor. **Odile Marovent** played our very first party to forty people. Now she gets the whole night.

    She starts with dub and deep house and usually ends with gospel. Everyone still dancing at six gets coffee and a recording of the set.

- title: Rullante Rotto
  organizer: cassastorta
  venue: *rimessa
  day: Friday
  weeks_ahead: 2
  hours: 23:00-05:00
  last_entry: "03:00"
  tags: [Drum and Bass, Dubstep, Electronic, Club]
  flyer: {style: meter, palette: cobalt, headline: Rullante / Rotto, tagline: 174 BPM until five}
  lineup: {Sub Ragù: "23:00", Tessa Breakwell: "00:30", Nullpoint Nia: "02:00", Dottor Rewind: "03:30"}
  tickets:
  - {name: General admission, price: 17, quantity: 450, phases: {7: 13}}
  description: |
    Jungle, rollers and liquid on the full Cassa Storta stack. London's **Tessa Breakwell** makes her Italian debut with a case of dubplates that no one else has.

    Producers: hand us a USB stick before midnight. We play the three best tunes at the end of the night.

- title: Gran Varietà Falena
  organizer: gattolento
  venue: *teatro
  day: Saturday
  weeks_ahead: 1
  hours: 20:00-01:00
  last_entry: "21:15"
  tags: [Jazz, Show, Dinner, Theatre, Dress Code]
  flyer: {style: deco, palette: emerald, headline: Varietà / Falena, tagline: Dinner · Cabaret · Swing}
  lineup: {Madame Ortensia Blu: "21:30", Duo Capogiro: "22:15", Orchestrina Rosolio: "23:00"}
  dress_code: Evening wear. Feathers are encouraged.
  tickets:
  - {name: Show only, price: 25, quantity: 120}
  - {name: Dinner and show, price: 65, quantity: 60, description: Three courses with wine at a stage-side table}
  description: |
    Torch songs, acrobats and a nine-piece swing band, presented by the unreliable **Madame Ortensia Blu**. Dinner is served at 20:00:

    1. Tortellini in broth, or ricotta tortelloni
    2. Braised beef, or a mushroom tart
    3. Rice cake with almond liqueur

    Message us about allergies at least two days ahead.

- title: Vespro di Cenere
  organizer: rumoregentile
  venue: *rimessa
  day: Wednesday
  weeks_ahead: 1
  hours: 20:00-00:00
  minimum_age: 16
  tags: [Metal, Rock, Concert, Live Music]
  flyer: {style: eclipse, palette: blood, headline: Vespro / di Cenere}
  lineup: {Palude Madre: "20:30", Hollow Tithe Choir: "21:25", Vespro di Cenere: "22:30"}
  tickets:
  - {name: General admission, price: 22, quantity: 350, phases: {3: 19}}
  description: |
    The Apennine doom quartet **Vespro di Cenere** end their European tour with a ninety-minute set, a church organ and a wall of valve amplifiers.

    It will be very slow and very loud. A screen-printed tour poster is on sale for this date only.

- title: Tropico Padano
  organizer: cassastorta
  venue: *rimessa
  day: Saturday
  weeks_ahead: 3
  hours: 22:00-04:00
  last_entry: "02:00"
  tags: [Afrobeats, Live Music, Party, Club]
  flyer: {style: tiles, palette: market, headline: Tropico / Padano}
  lineup: {Orchestra Zanzara: "22:30", Femi Goldleaf: "00:00", Ama Sundial: "02:00"}
  tickets:
  - {name: General admission, price: 15, quantity: 400, phases: {14: 10}}
  description: |
    Eleven musicians from Accra, Dakar and Bolognina open the night as **Orchestra Zanzara**. Then the DJs take over with Afrobeats, amapiano and highlife.

    Come hungry: jollof and fried plantain are served in the yard until two.

- title: Piscine Vuote Live
  organizer: rumoregentile
  venue: *teatro
  day: Thursday
  weeks_ahead: 2
  hours: 20:30-23:30
  minimum_age: 14
  tags: [Indie, Pop, Concert, Theatre]
  flyer: {style: woodtype, palette: concrete, headline: Piscine / Vuote, tagline: Fuori stagione tour}
  lineup: {Marea Tascabile: "21:00", Piscine Vuote: "22:00"}
  tickets:
  - {name: Stalls, price: 19.5, quantity: 200}
  - {name: Seated gallery, price: 24, quantity: 60}
  description: |
    Jangling guitars and songs about seaside towns after the tourists have left. **Piscine Vuote** play their biggest show so far, joined by a string trio.

    Marea Tascabile opens with a guitar and a drum machine. Under-16s must come with an adult.

- title: Ultimaluce Friends and Family
  organizer: sunset
  venue: *altana
  day: Wednesday
  weeks_ahead: 3
  hours: 20:00-01:00
  unlisted: true
  tags: [House, Private Event, Bar]
  flyer: {style: groove, palette: market, headline: Friends / and family, tagline: By invitation}
  lineup: {Teo Lampara: "20:00", Mirta Solavento: "22:30"}
  tickets:
  - {name: Guest list, price: 0, quantity: 50}
  orders: 3
  description: |
    A thank-you to everyone who has carried a speaker, worked the door or swept the floor with us. Dinner is on the house, and you will hear next season's plans first.

    **Please do not share this link.**

- title: Alba Lunga
  organizer: sunset
  venue: *bottonificio
  state: draft
  day: Saturday
  weeks_ahead: 6
  hours: 23:30-08:00
  tags: [House, Trance, Club]
  flyer: {style: sundown, palette: cobalt, headline: Alba / Lunga, tagline: Until the sun is up}
  lineup: {Mirta Solavento: "23:30", Special guest: "03:00"}
  tickets:
  - {name: General admission, price: 25, quantity: 120, phases: {21: 18}}
  orders: 0
  description: |
    Dream house and early trance, with a late licence. At sunrise we open the skylights. The guest will be announced two weeks before the night.

- title: Rime in Cantina
  organizer: gattolento
  venue: *cantina
  state: cancelled
  day: Tuesday
  weeks_ahead: 2
  hours: 21:00-00:30
  tags: [Hip Hop, Live Music, Bar]
  flyer: {style: record, palette: bubblegum, headline: Rime in / cantina}
  lineup: {Kid Damasco: "21:00", Sillaba Tonica: "22:30"}
  tickets:
  - {name: General admission, price: 6, quantity: 80}
  regulars: [alice95]
  description: |
    Sixteen MCs, a live rhythm section and topics drawn from a hat. **Sillaba Tonica** judges the freestyle final and closes with a set of her own.

- title: Casa Pompelmo
  organizer: sunset
  venue: *bottonificio
  state: past
  day: Saturday
  weeks_ahead: -1
  hours: 23:00-05:00
  tags: [House, Disco, Club]
  flyer: {style: tiles, palette: plum, headline: Casa / Pompelmo}
  lineup: {Fratelli Cobalto: null, Lella Lamé: null, Teo Lampara: null}
  tickets:
  - {name: General admission, price: 15, quantity: 40}
  orders: 9
  # Alice writes no reviews, so that you can try writing one.
  regulars: [alice95]
  description: |
    A house party in the literal sense: sofas, lampshades and the decks on a kitchen table. **Fratelli Cobalto** play piano house for forty guests.
  reviews:
    priya_n:
      rating: 5
      title: Best small room in town
      comment: Warm sound, space to dance and not a phone in sight. I am still looking for that last record.
      reply: Thank you, Priya! It is an unreleased Cobalto edit. We are working on them.
    dayo:
      rating: 3
      title: Great music, slow cloakroom
      comment: No complaints about the DJs, but I waited half an hour for my jacket.
      reply: Sorry, Dayo. From now on there will be two people at the cloakroom at closing time.
    giulia_r: {rating: 5, title: Come a casa, comment: Sono venuta da sola e sono uscita con sei amici nuovi.}
    jonas_k: {rating: 4, title: Worth the trip, comment: Friendly door and fair bar prices. It gets hot near the booth.}

- title: Onde sui Tetti
  organizer: sunset
  venue: *altana
  state: past
  day: Sunday
  weeks_ahead: -2
  hours: 19:00-22:00
  tags: [Ambient, Electronic, Live Music]
  flyer: {style: ribbon, palette: dusk, headline: Onde / sui tetti, tagline: Synthesizers on the roof}
  lineup: {Elio Nebbiolo: null, Sottocorrente Nove: null}
  tickets:
  - {name: General admission, price: 12, quantity: 25}
  orders: 5
  description: |
    Two modular synthesizers and a microphone pointed at the city. **Elio Nebbiolo** turns bells, buses and birds into music as they happen.
  reviews:
    emma_lopez:
      rating: 5
      title: Qué vistas
      comment: Cuando entraron las campanas se me puso la piel de gallina.
      reply: ¡Gracias, Emma! Repetiremos pronto.
    henry_v: {rating: 4, title: Beautiful but short, comment: I could have listened for another hour. Sit in the middle.}

- title: Ottoni Sotto Casa
  organizer: gattolento
  venue: *cantina
  state: past
  day: Thursday
  weeks_ahead: -2
  hours: 21:00-00:30
  tags: [Jazz, Live Music, Free Entry]
  flyer: {style: keys, palette: market, headline: Ottoni / sotto casa}
  lineup: {Fanfara Sghemba: null, Nino Baldovento: null}
  tickets:
  - {name: Free entry, price: 0, quantity: 70}
  orders: 3
  regulars: [alice95]
  description: |
    Eight brass players, one small cellar and no microphones. **Fanfara Sghemba** start in the street and lead everyone downstairs.
  reviews:
    franka:
      rating: 4
      title: Bring a cushion
      comment: Wonderful band, hard chairs. Luckily we did not sit for long.
      reply: The cushions are on order!
    nora_b: {rating: 5, title: Che energia, comment: Musicisti a un metro da noi e tigelle buonissime.}
