// Publishes values under one key. Arguments: BROKERS TOPIC KEY VALUE...
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	pb "flotilla/v1"
)

const attempts = 10

func main() {
	if len(os.Args) < 5 {
		log.Fatal("usage: producer BROKERS TOPIC KEY VALUE...")
	}
	brokers := strings.Split(os.Args[1], ",")
	var sequence int64 // A further request with the same token needs a higher one.
	request := &pb.PublishRequest{Topic: os.Args[2], Sequence: &sequence}
	for _, value := range os.Args[4:] {
		request.Records = append(request.Records, &pb.PublishRecord{Key: []byte(os.Args[3]), Value: []byte(value)})
	}
	for attempt := 0; ; attempt++ {
		var trailers metadata.MD
		response, err := publish(brokers[attempt%len(brokers)], request, grpc.Trailer(&trailers))
		if err == nil {
			report(response)
			return
		}
		retriable := trailers.Get("flotilla-retriable")
		if attempt == attempts-1 || (len(retriable) > 0 && retriable[0] == "false") {
			log.Fatal(err)
		}
		log.Print("retrying after ", err)
		time.Sleep(time.Second)
	}
}

// publish makes one attempt. It adds a producer token to the request, so that a retry on any broker stores nothing twice.
func publish(broker string, request *pb.PublishRequest, trailers grpc.CallOption) (*pb.PublishResponse, error) {
	connection, err := grpc.Dial(broker, grpc.WithInsecure())
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	client := pb.NewStreamServiceClient(connection)
	// Without a deadline, a call to a dead host waits forever.
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if request.ProducerToken == "" {
		created, err := client.CreateProducerToken(ctx, &pb.CreateProducerTokenRequest{Topic: request.Topic}, trailers)
		if err != nil {
			return nil, err
		}
		request.ProducerToken = created.ProducerToken
	}
	return client.Publish(ctx, request, trailers)
}

func report(response *pb.PublishResponse) {
	if response.Error != nil { // Some records failed; the results say which.
		log.Fatal(response.Error.Message)
	}
	for _, result := range response.Results {
		fmt.Println("partition", result.GetPartition(), "offset", result.GetOffset())
	}
}
