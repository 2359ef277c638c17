"""Executes searches against the `events`, `searchWords` and `searchPlaces` collections."""
