"""Interactions service: likes, follows, reviews, attendance and blocks."""
