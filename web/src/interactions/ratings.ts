/** Formats star ratings and their distribution. */
import { locale, t, type Key } from "@/kit/language";

export const RATINGS = [5, 4, 3, 2, 1] as const;
export type Rating = (typeof RATINGS)[number];

export interface Statistics {
  averageRating: number;
  ratingDistribution: Record<string, number>;
  totalReviews: number;
}

const LABELS: Record<Rating, Key> = {
  1: "interactions.rating1",
  2: "interactions.rating2",
  3: "interactions.rating3",
  4: "interactions.rating4",
  5: "interactions.rating5",
};

/** Returns the label of a star rating, such as `Very good`. */
export function ratingLabel(rating: Rating): string {
  return t(LABELS[rating]);
}

/** Formats an average rating with one decimal, such as `4.3`. */
export function formatRating(average: number): string {
  const digits = { minimumFractionDigits: 1, maximumFractionDigits: 1 };
  return new Intl.NumberFormat(locale.value, digits).format(average);
}

/** Returns the count and share (0 to 1) of each star rating, highest rating first. */
export function ratingShares(distribution: Record<string, number>) {
  const counts = RATINGS.map((rating) => ({ rating, count: distribution[rating] ?? 0 }));
  const total = counts.reduce((sum, { count }) => sum + count, 0);
  return counts.map((entry) => ({ ...entry, share: total ? entry.count / total : 0 }));
}
