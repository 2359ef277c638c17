# All people and organizations are fictional. `logo` is a style in artwork/avatar.typ.
# The VAT numbers are placeholders with valid check digits, and the VAT rates are examples.

- username: alice95
  role: member
  name: Alice Ferri
  language: it
  birth_year: 1995
  palette: plum
  bio: Ballo anche da ferma.
  interests: [House, Disco, Jazz]
  follows: [sunset, gattolento, cassastorta, tommi_v, priya_n]

- username: tommi_v
  role: member
  name: Tommaso Venturi
  language: it
  birth_year: 1994
  palette: cobalt
  bio: Primo ad arrivare, ultimo a uscire.
  interests: [Techno, Club]
  follows: [sunset, cassastorta, nachtpegel, alice95, jonas_k, camille, dayo]

- username: priya_n
  role: member
  name: Priya Nandakumar
  language: en
  birth_year: 1991
  palette: market
  bio: Too many records, not enough shelves.
  interests: [Funk and Soul, UK Garage]
  follows: [sunset, marmaladetransit, lowceiling, dayo, niamh]

- username: jonas_k
  role: member
  name: Jonas Kellerhoff
  language: de
  birth_year: 1988
  palette: acid
  bio: Bass, Bier, Balkon.
  interests: [Techno, Ambient]
  follows: [sunset, nachtpegel, kiezfalter]

- username: camille
  role: member
  name: Camille Morvan
  language: fr
  birth_year: 1999
  palette: lilac
  bio: Toujours au premier rang.
  interests: [Concert, Indie]
  follows: [sunset, rumoregentile]

- username: dayo
  role: member
  name: Dayo Akinwale
  language: en
  birth_year: 1985
  palette: flame
  bio: Front left, by the speaker.
  interests: [Afrobeats, Drum and Bass]
  follows: [sunset, lowceiling, marmaladetransit]

- username: emma_lopez
  role: member
  name: Emma López
  language: es
  birth_year: 1997
  palette: mango
  bio: De Erasmus en Bolonia, sin billete de vuelta.
  interests: [Reggaeton, Latin]
  follows: [sunset, cassastorta]

- username: franka
  role: member
  name: Franka Weidner
  language: de
  birth_year: 1979
  palette: emerald
  bio: Jazz nach Mitternacht.
  interests: [Jazz, Live Music]
  follows: [gattolento, kiezfalter]

- username: giulia_r
  role: member
  name: Giulia Rambaldi
  language: it
  birth_year: 2001
  palette: bubblegum
  bio: Studio di giorno, esco di notte.
  interests: [Students, Pop]
  follows: [sunset, rumoregentile]

- username: henry_v
  role: member
  name: Henry Valemont
  language: en
  birth_year: 1990
  palette: silver
  bio: Gig photographer. No flash.
  interests: [Punk, Show]
  follows: [rumoregentile, lowceiling]

- username: nora_b
  role: member
  name: Nora Bianchi
  language: it
  birth_year: 1993
  palette: apricot
  bio: Cene lunghe, amici tanti.
  interests: [Dinner, Jazz]
  follows: [sunset, gattolento]

- username: youssef
  role: member
  name: Youssef Amrani
  language: it
  birth_year: 1996
  palette: lagoon
  bio: Guido io, scelgo io la musica.
  interests: [Hip Hop, R&B]
  follows: [sunset, cassastorta]

- username: marta_z
  role: member
  name: Marta Zanotti
  language: it
  birth_year: 1989
  palette: wine
  bio: Tappi per le orecchie sempre in tasca.
  interests: [Metal, Rock]
  follows: [sunset, rumoregentile]

- username: selin
  role: member
  name: Selin Karaca
  language: de
  birth_year: 1998
  palette: ice
  bio: Sonntags tanzt es sich am besten.
  interests: [Trance, House]
  follows: [nachtpegel, kiezfalter]

- username: pietro_g
  role: member
  name: Pietro Gamberini
  language: it
  birth_year: 1992
  palette: mint
  bio: Colleziono 45 giri e ore piccole.
  interests: [Disco, Reggae]
  follows: [sunset, gattolento]

- username: niamh
  role: member
  name: Niamh Corrigan
  language: en
  birth_year: 2000
  palette: pool
  bio: Will travel for a good sound system.
  interests: [Dubstep, House]
  follows: [sunset, marmaladetransit]

- username: sunset
  role: organization
  name: Ultimaluce
  language: it
  palette: dusk
  logo: sun
  bio: House, disco and long sets in small Bologna rooms. Run by five friends and one rotary mixer.
  seller:
    legal_name: Ultimaluce Eventi S.r.l.
    address: Via Ferrarese, 40128 Bologna
    country: IT
    vat_number: IT99999919998
    vat_rate: 22
    refund_policy: {168: 100, 48: 50}

- username: cassastorta
  role: organization
  name: Cassa Storta
  language: it
  palette: acid
  logo: speaker
  bio: Bass-heavy club nights north of the tracks in Bologna, on a sound system we built ourselves.
  seller:
    legal_name: Cassa Storta S.r.l.
    address: Via Stalingrado, 40128 Bologna
    country: IT
    vat_number: IT99999929997
    vat_rate: 22
    passes_fee: true
    refund_policy: {72: 80}

- username: gattolento
  role: organization
  name: Circolo Gatto Lento
  language: it
  palette: ivory
  logo: cat
  bio: A cellar under the porticoes with a piano, a kitchen and no hurry.
  seller:
    legal_name: Circolo Gatto Lento APS
    address: Via del Pratello, 40122 Bologna
    country: IT
    vat_number: IT99999939996
    vat_rate: 10
    refund_policy: {24: 100}

- username: rumoregentile
  role: organization
  name: Rumore Gentile
  language: it
  palette: lemon
  logo: bolt
  bio: Independent gigs in Bologna. Loud bands, kind crowds, fair fees.
  seller:
    legal_name: Rumore Gentile Soc. Coop.
    address: Via Mascarella, 40126 Bologna
    country: IT
    vat_number: IT99999949995
    vat_rate: 10
    refund_policy: {336: 100, 72: 50}

- username: nachtpegel
  role: organization
  name: Nachtpegel
  language: de
  palette: silver
  logo: levels
  bio: Techno, trance and deep listening in Berlin. No photos on the dance floor.
  seller:
    legal_name: Nachtpegel Veranstaltungen GmbH
    address: Köpenicker Straße, 10997 Berlin
    country: DE
    vat_number: DE999999954
    vat_rate: 7
    passes_fee: true
    refund_policy: {48: 100}

- username: kiezfalter
  role: organization
  name: Kiezfalter
  language: de
  palette: plum
  logo: moth
  bio: A queer-run Neukölln collective for discos, gigs and cabaret.
  seller:
    legal_name: Kiezfalter Kultur UG
    address: Weserstraße, 12045 Berlin
    country: DE
    vat_number: DE999999962
    vat_rate: 7
    refund_policy: {168: 100, 24: 50}

- username: lowceiling
  role: organization
  name: Low Ceiling Society
  language: en
  palette: concrete
  logo: block
  bio: Jungle, garage and dubstep in London's basements and railway arches.
  seller:
    legal_name: Low Ceiling Society Ltd
    address: Kingsland Road, London E8
    country: GB
    vat_number: GB999999722
    vat_rate: 20
    passes_fee: true

- username: marmaladetransit
  role: organization
  name: Marmalade Transit
  language: en
  palette: apricot
  logo: script
  bio: Soul, jazz and Afrobeats from south of the river. Come early, bring your mum.
  seller:
    legal_name: Marmalade Transit Ltd
    address: Rye Lane, London SE15
    country: GB
    vat_number: GB999999820
    vat_rate: 20
    refund_policy: {72: 100}

- username: nightdesk
  role: organization
  name: Night Desk
  language: en
  palette: neon
  logo: moon
  bio: We keep an eye on tonight's ticket sales.
