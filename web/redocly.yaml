# Maps each OpenAPI document to the TypeScript file that `npm run types` generates.
apis:
  chat@1:
    root: ../docs/api/chat.openapi.json
    x-openapi-ts:
      output: src/api/types/chat.ts
  events@1:
    root: ../docs/api/events.openapi.json
    x-openapi-ts:
      output: src/api/types/events.ts
  interactions@1:
    root: ../docs/api/interactions.openapi.json
    x-openapi-ts:
      output: src/api/types/interactions.ts
  notifications@1:
    root: ../docs/api/notifications.openapi.json
    x-openapi-ts:
      output: src/api/types/notifications.ts
  ticketing@1:
    root: ../docs/api/ticketing.openapi.json
    x-openapi-ts:
      output: src/api/types/ticketing.ts
  users@1:
    root: ../docs/api/users.openapi.json
    x-openapi-ts:
      output: src/api/types/users.ts
