"""Domain rules for money, ticket types, purchases and orders."""
