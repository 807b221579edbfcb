package proffer_test

import _ "github.com/proffer-go/proffer/internal/test/long" // fixes the seed of the Examples that check properties
