package io.flotilla.server.remote;

import io.flotilla.broker.remote.store.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/** One blocking attempt at each request of {@link ObjectStore}. Thread-safe. */
interface Bucket {
    int BUFFER_BYTES = 128 << 10;

    /** A failure that an immediate retry would repeat. */
    class RefusedException extends IOException {
        private static final long serialVersionUID = 1;

        RefusedException(String message) {
            super(message);
        }
    }

    /** The credentials forbid the request. */
    final class DeniedException extends RefusedException {
        private static final long serialVersionUID = 1;

        DeniedException(String message) {
            super(message);
        }
    }

    /** The store has responded, with an error that may pass. */
    final class BusyException extends IOException {
        private static final long serialVersionUID = 1;

        BusyException(String message) {
            super(message);
        }
    }

    /** A stream that is broken if it ends before {@code length} bytes. The caller closes it. */
    record Body(InputStream bytes, long length) {}

    void put(String key, long sizeBytes, ObjectStore.Content content) throws IOException;

    /** Empty if there is no such object. The body may be longer than requested. */
    Optional<Body> get(String key, long position, long length) throws IOException;

    List<ObjectStore.Entry> list(String folder, String startAfter) throws IOException;

    List<String> listFolders(String folder) throws IOException;

    void delete(String key) throws IOException;

    /** Whether permissions caused this failure of a request. */
    default boolean isDenial(IOException failure) {
        return failure instanceof DeniedException;
    }

    default void close() {}

    /** A stream or a checksum. */
    interface Sink {
        void write(byte[] buffer, int offset, int length) throws IOException;
    }

    /** Unlike {@link InputStream#transferTo}, it does not make a system call for every 8 KiB. */
    static void copy(ObjectStore.Content content, Sink sink) throws IOException {
        byte[] buffer = new byte[BUFFER_BYTES];
        try (InputStream bytes = content.open()) {
            int count;
            while ((count = bytes.readNBytes(buffer, 0, buffer.length)) > 0) {
                sink.write(buffer, 0, count);
            }
        }
    }
}
