package io.flotilla.kafka.api;

import io.flotilla.kafka.protocol.KafkaRequest;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Rejects the requests of features that Flotilla lacks, as Kafka does for a disabled feature. The APIs are advertised
 * because franz-go infers the broker's version from its API list, and would assume 0.10 without them.
 */
final class DisabledApisHandler {
    private static final String NO_TRANSACTIONS = "Flotilla has no transactions";

    private DisabledApisHandler() {}

    static ApiMessage handle(KafkaRequest request) {
        return switch (request.api()) {
            case DESCRIBE_TRANSACTIONS -> request.errorResponse(Errors.TRANSACTIONAL_ID_NOT_FOUND, NO_TRANSACTIONS);
            case LIST_TRANSACTIONS -> new ListTransactionsResponseData();
            case DESCRIBE_PRODUCERS ->
                request.errorResponse(Errors.UNSUPPORTED_VERSION, "Flotilla does not describe producers");
            case CREATE_DELEGATION_TOKEN, RENEW_DELEGATION_TOKEN, EXPIRE_DELEGATION_TOKEN, DESCRIBE_DELEGATION_TOKEN ->
                request.errorResponse(Errors.DELEGATION_TOKEN_AUTH_DISABLED, "Flotilla has no delegation tokens");
            default -> throw request.noHandler();
        };
    }
}
