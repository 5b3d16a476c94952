version: v2
modules:
  - path: src/main/proto
lint:
  use:
    - STANDARD
  # Publish and PublishStream share their messages.
  ignore_only:
    RPC_REQUEST_RESPONSE_UNIQUE:
      - src/main/proto/flotilla/v1/stream.proto
    RPC_REQUEST_STANDARD_NAME:
      - src/main/proto/flotilla/v1/stream.proto
    RPC_RESPONSE_STANDARD_NAME:
      - src/main/proto/flotilla/v1/stream.proto
