// Evaluates queries with Prometheus's engine, in its default configuration. It reads series and
// queries as JSON, and writes one line for each query, as the HTTP API would answer it.
package main

import (
	"context"
	"encoding/json"
	"math"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/util/annotations"
)

type query struct {
	Query            string
	Start, End, Step float64
}

type input struct {
	Series []struct {
		Labels  map[string]string
		Samples [][2]string
	}
	Queries []query
}

type seriesSet struct {
	all  []promql.Series
	read int
}

func (s *seriesSet) Next() bool                      { s.read++; return s.read <= len(s.all) }
func (s *seriesSet) At() storage.Series              { return promql.NewStorageSeries(s.all[s.read-1]) }
func (*seriesSet) Err() error                        { return nil }
func (*seriesSet) Warnings() annotations.Annotations { return nil }

func storeOf(in input) storage.Queryable {
	var all []promql.Series
	for _, sent := range in.Series {
		series := promql.Series{Metric: labels.FromMap(sent.Labels)}
		for _, sample := range sent.Samples {
			number, _ := strconv.ParseFloat(sample[0], 64)
			if sample[0] == "stale" {
				number = math.Float64frombits(value.StaleNaN)
			}
			ms, _ := strconv.ParseInt(sample[1], 10, 64)
			series.Floats = append(series.Floats, promql.FPoint{T: ms, F: number})
		}
		all = append(all, series)
	}
	choose := func(_ bool, _ *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
		return &seriesSet{all: slices.DeleteFunc(slices.Clone(all), func(s promql.Series) bool {
			return slices.ContainsFunc(matchers, func(m *labels.Matcher) bool {
				return !m.Matches(s.Metric.Get(m.Name))
			})
		})}
	}
	return &storage.MockQueryable{MockQuerier: &storage.MockQuerier{SelectMockFunction: choose}}
}

func answer(engine *promql.Engine, store storage.Queryable, q query) any {
	ctx := context.Background()
	start, end := time.UnixMilli(int64(q.Start*1000)), time.UnixMilli(int64(q.End*1000))
	run, err := engine.NewInstantQuery(ctx, store, nil, q.Query, start)
	if q.Step > 0 {
		run, err = engine.NewRangeQuery(ctx, store, nil, q.Query, start, end, time.Duration(q.Step*1e9))
	}
	if err == nil {
		result := run.Exec(ctx)
		if err = result.Err; err == nil {
			data := map[string]any{"resultType": result.Value.Type(), "result": result.Value}
			return map[string]any{"data": data}
		}
	}
	return map[string]string{"error": err.Error()}
}

func main() {
	var in input
	if err := json.NewDecoder(os.Stdin).Decode(&in); err != nil {
		panic(err)
	}
	engine := promql.NewEngine(promql.EngineOpts{
		MaxSamples:               50_000_000,
		Timeout:                  time.Minute,
		EnableAtModifier:         true,
		EnableNegativeOffset:     true,
		NoStepSubqueryIntervalFn: func(int64) int64 { return 60_000 },
		Parser:                   parser.NewParser(parser.Options{ExperimentalDurationExpr: true}),
	})
	store, out := storeOf(in), json.NewEncoder(os.Stdout)
	for _, q := range in.Queries {
		if err := out.Encode(answer(engine, store, q)); err != nil {
			panic(err)
		}
	}
}
