package io.flotilla.server.http.api;

import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.ListSubjectsRequest;
import io.flotilla.proto.v1.ListSubjectsResponse;
import io.flotilla.proto.v1.Subject;
import io.flotilla.server.http.Exchange;
import io.flotilla.server.http.RegistryException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Responds with a JSON array that has entries for each subject. A long array is streamed, and its next entries are
 * loaded only when the client has read the previous ones. Thread-safe.
 */
final class RegistryListing {
    private static final int CHUNK_BYTES = 256 << 10;
    private static final ByteString COMMA = ByteString.copyFromUtf8(",");

    /** Loads the JSON of an element, which is empty if the element has been deleted since it was listed. */
    interface Entry extends Supplier<CompletableFuture<ByteString>> {}

    private final RegistryCall call;
    private final Exchange exchange;
    private final Function<Subject, List<Entry>> entriesOf;
    private final ListSubjectsRequest.Builder nextPage;
    private final Queue<Entry> entries = new ArrayDeque<>();
    private ByteString unsent = ByteString.copyFromUtf8("[");
    private long skip;
    private long remaining;
    private long pageBytes;
    private boolean morePages = true;
    private boolean first = true;
    private boolean streaming;
    private boolean awaitingClient;

    RegistryListing(RegistryCall call, Function<Subject, List<Entry>> entriesOf) {
        this.call = call;
        this.exchange = call.api().exchange();
        this.entriesOf = entriesOf;
        this.nextPage = ListSubjectsRequest.newBuilder().setPrefix(call.subjectPrefix());
        this.skip = call.offset();
        this.remaining = call.limit();
    }

    synchronized void advance() {
        while (remaining > 0 && !entries.isEmpty() && unsent.size() < CHUNK_BYTES) {
            CompletableFuture<ByteString> element = entries.remove().get();
            if (!element.isDone()) {
                call.api().thenCharged(element, this::onElement);
                return;
            }
            append(element.join());
        }
        if (unsent.size() >= CHUNK_BYTES) {
            sendChunk();
        } else if (remaining > 0 && morePages) {
            call.api().thenCharged(call.schemas().list(nextPage.build(), call.caller()), this::onPage);
        } else if (streaming) {
            exchange.send(takeUnsent("]\n"));
            exchange.endStream();
        } else {
            call.send(takeUnsent("]\n"));
        }
    }

    private synchronized void onPage(ListSubjectsResponse page) {
        call.api().memory().release(pageBytes);
        pageBytes = page.getSerializedSize();
        call.api().memory().charge(pageBytes);
        for (Subject subject : page.getSubjectsList()) {
            List<Entry> all = entriesOf.apply(subject);
            int skipped = (int) Math.min(skip, all.size());
            skip -= skipped;
            entries.addAll(all.subList(skipped, all.size()));
        }
        nextPage.setStartAfter(page.getNextStartAfter());
        morePages = !page.getNextStartAfter().isEmpty();
        advance();
    }

    private synchronized void onElement(ByteString element) {
        append(element);
        advance();
    }

    private void append(ByteString element) {
        if (!element.isEmpty()) {
            unsent = unsent.concat(first ? element : COMMA.concat(element));
            first = false;
            remaining--;
        }
    }

    private void sendChunk() {
        if (!streaming) {
            streaming = true;
            // The status has been sent, so only a broken response tells the client that the array is incomplete.
            exchange.startStream(
                    RegistryException.contentType(exchange),
                    () -> call.api().execute(this::onDrained),
                    error -> exchange.disconnect());
        }
        awaitingClient = true;
        exchange.send(takeUnsent(""));
        if (exchange.method().equals("HEAD")) {
            exchange.endStream();
        }
    }

    private synchronized void onDrained() {
        if (awaitingClient) {
            awaitingClient = false;
            advance();
        }
    }

    private ByteString takeUnsent(String suffix) {
        ByteString content = unsent.concat(ByteString.copyFromUtf8(suffix));
        unsent = ByteString.EMPTY;
        return content;
    }
}
