import com.google.protobuf.ByteString;
import io.flotilla.proto.v1.*;
import io.grpc.*;
import io.grpc.Metadata;

/** Publishes values under one key. Arguments: BROKERS TOPIC KEY VALUE... */
void main(String[] args) throws Exception {
    var brokers = args[0].split(",");
    var request = PublishRequest.newBuilder().setTopic(args[1]).setSequence(0);
    for (String value : Arrays.copyOfRange(args, 3, args.length)) {
        request.addRecordsBuilder().setKey(ByteString.copyFromUtf8(args[2])).setValue(ByteString.copyFromUtf8(value));
    }
    for (int attempt = 0; ; attempt++) {
        var channel = ManagedChannelBuilder.forTarget(brokers[attempt % brokers.length]).usePlaintext().build();
        // Without a deadline, a call to a dead host waits forever.
        var stub = StreamServiceGrpc.newBlockingV2Stub(channel).withDeadlineAfter(5, TimeUnit.SECONDS);
        try {
            if (request.getProducerToken().isEmpty()) { // With a token, a retry on any broker stores nothing twice.
                var create = CreateProducerTokenRequest.newBuilder().setTopic(args[1]).build();
                request.setProducerToken(stub.createProducerToken(create).getProducerToken());
            }
            var response = stub.publish(request.build());
            if (response.hasError()) { // Some records failed; the results say which.
                throw new IllegalStateException(response.getError().getMessage());
            }
            for (PublishResult result : response.getResultsList()) {
                IO.println("partition " + result.getPartition() + " offset " + result.getOffset());
            }
            return;
        } catch (StatusException e) {
            var retriable = Metadata.Key.of("flotilla-retriable", Metadata.ASCII_STRING_MARSHALLER);
            if (attempt == 9 || (e.getTrailers() != null && "false".equals(e.getTrailers().get(retriable)))) {
                throw e;
            }
            System.err.println("retrying after " + e);
        }
        channel.shutdownNow();
        Thread.sleep(1_000);
    }
}
