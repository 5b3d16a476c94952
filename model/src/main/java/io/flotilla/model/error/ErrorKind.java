package io.flotilla.model.error;

/** Categories of errors; each maps to the gRPC status code of the same name. */
public enum ErrorKind {
    NOT_FOUND,
    OUT_OF_RANGE,
    INVALID_ARGUMENT,
    UNAVAILABLE,
    PERMISSION_DENIED,
    ALREADY_EXISTS,
    FAILED_PRECONDITION,
    RESOURCE_EXHAUSTED,
    DEADLINE_EXCEEDED,
    INTERNAL,
    UNAUTHENTICATED
}
