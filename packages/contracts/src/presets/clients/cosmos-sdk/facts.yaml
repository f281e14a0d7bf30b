answers: comet
