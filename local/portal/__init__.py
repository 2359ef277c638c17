"""The developer portal at `/dev`: demo accounts, API links, sale health and runbooks."""
