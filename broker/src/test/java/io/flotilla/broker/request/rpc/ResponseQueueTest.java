package io.flotilla.broker.request.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.v1.LogServiceGrpc;
import io.flotilla.proto.v1.ProduceRequest;
import io.flotilla.proto.v1.ProduceResponse;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class ResponseQueueTest {
    private final FakeCall<ProduceRequest, ProduceResponse> call = new FakeCall<>(LogServiceGrpc.getProduceMethod());
    private final List<Long> dropped = new ArrayList<>();
    private boolean mayGo = true;
    private boolean throwing;
    private final ResponseQueue.Hooks<ProduceResponse> hooks = new ResponseQueue.Hooks<>() {
        @Override
        public boolean canSend(ProduceResponse response) {
            return mayGo;
        }

        @Override
        public ProduceResponse prepare(ProduceResponse response) {
            if (throwing) {
                throw new IllegalStateException("a bug");
            }
            return response;
        }

        @Override
        public void onDropped(ProduceResponse response) {
            dropped.add(response.getCorrelationId());
        }
    };
    private final ResponseQueue<ProduceResponse> writer = new ResponseQueue<>(call, Runnable::run, hooks);

    @Test
    void responsesAreSentInOrder() {
        writer.add(newResponse(1));
        writer.add(newResponse(2));
        assertThat(sent()).containsExactly(1L, 2L);
    }

    @Test
    void callerSendsOneMessageAndTheExecutorTheRest() {
        List<Runnable> tasks = new ArrayList<>();
        var queue = new ResponseQueue<>(call, tasks::add, hooks);
        queue.enqueue(newResponse(1));
        queue.sendOne();
        assertThat(tasks).isEmpty();

        queue.enqueue(newResponse(2));
        queue.enqueue(newResponse(3));
        queue.sendOne();
        queue.sendOne();
        assertThat(sent()).containsExactly(1L, 2L);
        tasks.forEach(Runnable::run);
        assertThat(sent()).containsExactly(1L, 2L, 3L);
    }

    @Test
    void nothingIsSentUntilTheTransportIsReady() {
        call.ready = false;
        writer.add(newResponse(1));
        writer.addUrgent(newResponse(2));
        assertThat(call.sent).isEmpty();
        call.ready = true;
        writer.resume();
        assertThat(sent()).containsExactly(2L, 1L);
    }

    @Test
    void blockedResponseDelaysLaterOnesButNotUrgentOnes() {
        mayGo = false;
        writer.add(newResponse(1));
        writer.add(newResponse(2));
        writer.addUrgent(newResponse(3));
        assertThat(sent()).containsExactly(3L);
        mayGo = true;
        writer.resume();
        assertThat(sent()).containsExactly(3L, 1L, 2L);
    }

    @Test
    void finishWaitsForQueuedResponses() {
        call.ready = false;
        writer.add(newResponse(1));
        writer.finish();
        assertThat(call.closed).isNull();
        call.ready = true;
        writer.resume();
        assertThat(sent()).containsExactly(1L);
        assertThat(call.closed).isEqualTo(Status.OK);
    }

    @Test
    void failDropsQueuedAndLaterResponses() {
        call.ready = false;
        writer.add(newResponse(1));
        writer.fail(Status.INVALID_ARGUMENT, new Metadata());
        writer.add(newResponse(2));
        writer.finish();
        assertThat(call.closed).isEqualTo(Status.INVALID_ARGUMENT);
        assertThat(dropped).containsExactly(1L, 2L);
    }

    @Test
    void cancelledCallIsNotClosed() {
        writer.stop();
        writer.add(newResponse(1));
        assertThat(call.closed).isNull();
        assertThat(dropped).containsExactly(1L);
    }

    @Test
    void failedSendEndsTheCall() {
        call.close(Status.CANCELLED, new Metadata());
        writer.add(newResponse(1));
        writer.add(newResponse(2));
        assertThat(dropped).containsExactly(1L, 2L);
    }

    @Test
    void responsesAreDroppedAfterTheExecutorShutsDown() {
        ResponseQueue<ProduceResponse> late = new ResponseQueue<>(
                call,
                task -> {
                    throw new RejectedExecutionException();
                },
                hooks);
        late.add(newResponse(1));
        late.add(newResponse(2));
        assertThat(dropped).containsExactly(1L, 2L);
    }

    @Test
    void concurrentResponsesAreSentByOneThreadAtATime() throws Exception {
        int threads = 8;
        int each = 5_000;
        CountDownLatch go = new CountDownLatch(1);
        List<Thread> writers = new ArrayList<>();
        for (int t = 0; t < threads; t++) {
            int first = t * each;
            Thread thread = new Thread(() -> {
                awaitUninterruptibly(go);
                for (int i = 0; i < each; i++) {
                    writer.add(newResponse(first + i));
                }
            });
            thread.start();
            writers.add(thread);
        }
        go.countDown();
        for (Thread thread : writers) {
            thread.join();
        }
        assertThat(call.sent).hasSize(threads * each);
        for (int t = 0; t < threads; t++) {
            long first = (long) t * each;
            assertThat(sent().stream().filter(id -> id >= first && id < first + each))
                    .isSorted();
        }
        assertThat(dropped).isEmpty();
    }

    @Test
    void unexpectedExceptionEndsTheCallAndDropsItsResponses() {
        throwing = true;
        writer.enqueue(newResponse(1));
        writer.enqueue(newResponse(2));
        writer.sendOne();

        assertThat(call.closed.getCode()).isEqualTo(Status.Code.INTERNAL);
        assertThat(dropped).containsExactly(1L, 2L);
    }

    private List<Long> sent() {
        return call.sent.stream().map(ProduceResponse::getCorrelationId).toList();
    }

    private static ProduceResponse newResponse(long correlationId) {
        return ProduceResponse.newBuilder().setCorrelationId(correlationId).build();
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
