# The fields are described in ../events.py. The streets are real, and every name is invented.
city: &city {name: London, country: United Kingdom, country_code: GB, time_zone: Europe/London, currency: GBP}

venues:
- &arch
  name: Tallow Arch
  city: *city
  road: Wallis Road
  postcode: E9 5LN
  coordinates: [51.5445, -0.0243]
  accessibility: Step-free from the street, with an accessible toilet and a lowered bar. Strobe lights are used.
- &ballroom
  name: The Quince Ballroom
  city: *city
  road: Rye Lane
  postcode: SE15 4ST
  coordinates: [51.4695, -0.0679]
  accessibility: First floor, with a lift. Seats and free companion tickets are available on request.
- &laundry
  name: Pipit Laundry
  city: *city
  road: Creekside
  postcode: SE8 4SA
  coordinates: [51.4779, -0.0208]
  accessibility: Level access and an accessible toilet. Ask at the door if you need a seat.

events:
- title: Late Change Jazz Session
  organizer: marmaladetransit
  venue: *laundry
  hours: 20:00-00:30
  tags: [Jazz, Live Music, Bar]
  flyer: {style: deco, palette: lagoon, headline: Late / Change, tagline: Jazz session}
  lineup: {Imani Thackwell: "20:30", Overground Five: "21:45", Open jam: "23:00"}
  tickets:
  - {name: General admission, price: 9, quantity: 150}
  description: |
    The band sets up in the middle of the room and nothing is rehearsed. Drummer **Imani Thackwell** leads this session, somewhere between spiritual jazz and broken beat.

    Standing only. Players are welcome to sit in from eleven.

- title: Two Step Verification
  organizer: lowceiling
  venue: *arch
  day: Friday
  hours: 22:00-04:00
  last_entry: "01:30"
  tags: [UK Garage, Electronic, Club]
  flyer: {style: echo, palette: cobalt, headline: Two Step, tagline: UK garage all night}
  lineup: {Miss Pager: "22:00", Dez Satinwood: "23:30", Shuffle Clerk: "01:00", Nullpoint Nia: "02:30"}
  dress_code: Loud shirts. Trainers are fine.
  tickets:
  - {name: Entry before 23:00, price: 8, quantity: 80}
  - {name: General admission, price: 16.5, quantity: 240}
  description: |
    Garage from both ends of its history. Pirate radio veteran **Dez Satinwood** plays the white labels, and Shuffle Clerk brings the new speed garage.

    Everyone needs physical photo ID, however well you remember 1999.

- title: Amen Motorway
  organizer: lowceiling
  venue: *arch
  day: Saturday
  hours: 23:00-06:00
  last_entry: "02:00"
  tags: [Drum and Bass, Electronic, Club]
  flyer: {style: meter, palette: acid, headline: Amen / Motorway, tagline: Jungle and drum and bass}
  lineup: {Hard Shoulder Crew: "23:00", Tessa Breakwell: "01:00", Junglist Aunty: "03:00", Rook Tempo: "04:30"}
  tickets:
  - {name: General admission, price: 20, quantity: 320}
  description: |
    Thirty years of breakbeats in seven hours, played in order. We start with hardcore, reach jungle when **Tessa Breakwell** steps up, and finish with tunes made this month.

    The arch gets hot. The cloakroom costs £2, and water is free.

- title: Thick Cut Soul Social
  organizer: marmaladetransit
  venue: *ballroom
  day: Sunday
  hours: 16:00-22:30
  minimum_age: null
  tags: [Funk and Soul, Disco, Family Friendly, Free Entry]
  flyer: {style: groove, palette: plum, headline: Thick Cut / Soul, tagline: A Sunday social}
  lineup: {Auntie Seville: "16:00", Cleo Marchpane: "18:00", Winston Rindley: "20:30"}
  tickets:
  - {name: Free entry, price: 0, quantity: 200}
  description: |
    Rare groove, boogie and lovers rock on a sprung wooden floor. **Cleo Marchpane** plays from the collection that her father started in 1974.

    All ages are welcome until seven. The kitchen serves a jerk roast until it runs out.

- title: Lagos Night Bus
  organizer: marmaladetransit
  venue: *ballroom
  day: Saturday
  weeks_ahead: 1
  hours: 22:00-04:00
  last_entry: "01:00"
  minimum_age: 21
  tags: [Afrobeats, R&B, Party]
  flyer: {style: tiles, palette: ivory, headline: Lagos / Night Bus}
  lineup: {Ama Sundial: "22:00", Femi Goldleaf: "00:00", Tiwa Conductor: "02:00"}
  dress_code: Dress to be photographed
  tickets:
  - {name: General admission, price: 18, quantity: 260, phases: {4: 12.5}}
  - {name: Booth seat, price: 45, quantity: 24, description: Queue jump and table service}
  description: |
    Calling at Afrobeats, amapiano, alté and R&B. **Femi Goldleaf** drives, with two talking drummers on board.

    Suya is on the grill from midnight. If it is your birthday, message us and we will make sure that the room knows.

- title: Heavy Parcel Sound System
  organizer: lowceiling
  venue: *arch
  day: Friday
  weeks_ahead: 2
  hours: 22:00-05:00
  last_entry: "02:00"
  tags: [Dubstep, Reggae, Club]
  flyer: {style: woodtype, palette: market, headline: Heavy / Parcel, tagline: Sound system session}
  lineup: {Sister Ballast: "22:00", Heavy Parcel Hi-Fi: "00:00", Rook Tempo: "03:00"}
  tickets:
  - {name: General admission, price: 17, quantity: 320, phases: {10: 10, 3: 14}}
  description: |
    **Heavy Parcel** drive their eight hand-built scoops down from Leeds for a night of roots, steppers and deep dubstep.

    One turntable, one siren and one light bulb. Please wear the earplugs that we give you at the door.

- title: Pound Bin Beats
  organizer: marmaladetransit
  venue: *ballroom
  day: Thursday
  weeks_ahead: 3
  hours: 19:30-00:00
  tags: [Hip Hop, DJ Set, Bar]
  flyer: {style: record, palette: lemon, headline: Pound Bin / Beats}
  lineup: {Winston Rindley: "19:30", Beat battle: "21:00", Loop Librarian: "22:30"}
  tickets:
  - {name: General admission, price: 6, quantity: 180}
  description: |
    Eight producers each get a sampler, a record from the bargain bin and one hour. You hear the results and choose the winner.

    Reigning champion **Loop Librarian** closes with a live set of dusty boom bap.
