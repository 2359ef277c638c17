<script lang="ts">
/** The SVG path of each icon in a 24×24 view box. */
const PATHS = {
  alert: "M12 3l10 18H2zM12 10v5M12 18v.01",
  back: "M15 5l-7 7 7 7",
  bank: "M3 9l9-5 9 5zM6 12v5M12 12v5M18 12v5M3 20h18",
  bell: "M6 16V10a6 6 0 0 1 12 0v6l2 2H4zM10 21h4",
  calendar: "M4 6h16v14H4zM4 10h16M8 3v4M16 3v4",
  chart: "M4 20h16M7 16v-5M12 16V6M17 16v-8",
  chat: "M4 5h16v11H10l-5 4v-4H4z",
  check: "M5 12.5l4.5 4.5L19 7",
  cross: "M6 6l12 12M18 6L6 18",
  door: "M6 21V3h12v18M3 21h18M14 12v.01",
  edit: "M4 20l1-4L16 5l3 3L8 19zM14 7l3 3",
  flag: "M5 21V4h14l-3 4.5 3 4.5H5",
  heart: "M12 20C5 15 3 11.5 3 8.500A4.5 4.5 0 0 1 12 7a4.5 4.5 0 0 1 9 1.500C21 11.5 19 15 12 20z",
  home: "M4 11l8-7 8 7v9h-5v-6H9v6H4z",
  list: "M4 7h16M4 12h16M4 17h10",
  minus: "M5 12h14",
  people:
    "M9 11a3 3 0 1 0 0-6 3 3 0 0 0 0 6zM3 20c0-8 12-8 12 0M16 5c4 1 4 5 0 6M18 14c2 1 3 3 3 6",
  person: "M12 12a4 4 0 1 0 0-8 4 4 0 0 0 0 8zM4 21c1-5 4-7 8-7s7 2 8 7",
  pin: "M12 21c-5-6-7-9-7-12a7 7 0 0 1 14 0c0 3-2 6-7 12zM12 11.500a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5z",
  plug: "M9 3v5M15 3v5M6 8h12v3a6 6 0 0 1-12 0zM12 17v4",
  plus: "M12 5v14M5 12h14",
  question: "M8 8a4 4 0 1 1 6 3.5c-1.3.8-2 1.5-2 3.5M12 19v.01",
  search: "M11 18a7 7 0 1 0 0-14 7 7 0 0 0 0 14zM16 16l5 5",
  settings: "M4 7h10M18 7h2M4 17h2M10 17h10M16 4.500v5M8 14.500v5",
  share: "M12 15V4M8 7l4-4 4 4M5 12v8h14v-8",
  star: "M12 3.500l2.6 5.4 5.9.8-4.3 4.1 1 5.9-5.2-2.8-5.2 2.8 1-5.900L3.5 9.700l5.9-.8z",
  tag: "M4 4h8l9 9-8 8-9-9zM8.5 8.500v.01",
  ticket: "M3 7h18v3.500a1.5 1.5 0 0 0 0 3V17H3v-3.500a1.5 1.5 0 0 0 0-3zM14 7v10",
} as const;

export type Icon = keyof typeof PATHS;
export const ICONS = Object.keys(PATHS) as Icon[];
</script>

<script setup lang="ts">
const { name, filled = false } = defineProps<{ name: Icon; filled?: boolean }>();
</script>

<template>
  <svg viewBox="0 0 24 24" width="24" height="24" aria-hidden="true" :class="{ filled }">
    <path :d="PATHS[name]" />
  </svg>
</template>

<style scoped>
svg {
  flex: none;
  fill: none;
  stroke: currentcolor;
  stroke-width: 1.8;
  stroke-linecap: round;
  stroke-linejoin: round;
}

.filled {
  fill: currentcolor;
}
</style>
